/**
 * Defines the kinds of findings, and the judgements that the operator and the API servers share. Start at {@link
 * io.moorage.admin.findings.FindingKind}. It knows nothing of Kubernetes.
 */
package io.moorage.admin.findings;
