/**
 * Authentication, authorization and the audit log, the same for every front end. Start with {@link io.moorage.api.security.Authorizer}.
 * This package knows no Kubernetes.
 *
 * <p>An authenticator turns the credentials of a request into a {@link io.moorage.api.security.Principal}; {@link
 * io.moorage.api.security.Authorizer} decides what the principal may do, and {@link io.moorage.api.security.AuditLog} records it.
 */
package io.moorage.api.security;
