/**
 * Makes the one list of findings that the health route, the command, the console and the metrics show. Start at {@link
 * io.moorage.api.findings.HealthSurvey}. It knows nothing of HTTP, and does not call Kubernetes itself.
 */
package io.moorage.api.findings;
