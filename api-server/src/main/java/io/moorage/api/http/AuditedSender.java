package io.moorage.api.http;

import io.moorage.api.security.KeyRefusal;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import io.moorage.api.security.token.InvalidTokenException;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Who has sent a request, as far as that is known. A field that is not known is "".
 *
 * @param user whose rights the request has used
 * @param person to whom the credential provably belongs, even if it was refused
 * @param claimedPerson whom a credential names that proves nothing, such as an access key with a wrong secret
 */
@NullMarked
record AuditedSender(String user, String person, String issuer, String claimedPerson, String credential) {
    /** The ids that the operator and STS generate. Any other unknown id may be a secret that was typed into the wrong field. */
    private static final Pattern GENERATED_ID = Pattern.compile("(MOOR|ASIA)[A-Z0-9]{16}");

    /** @param ownerOfKey returns the user of an access key, also a suspended one; "" if there is none */
    static AuditedSender of(HttpExchange exchange, UnaryOperator<String> ownerOfKey) {
        Principal principal = exchange.authorizer().principal();
        SignIn signIn = principal.signIn();
        if (!principal.isAnonymous()) {
            return new AuditedSender(
                    principal.name(),
                    signIn.usedToken() ? signIn.name() : principal.name(),
                    signIn.issuer(),
                    "",
                    principal.credential());
        }
        Throwable cause = exchange.audit().cause;
        if (cause instanceof KeyRefusal key) {
            String id = key.accessKeyId();
            SignIn session = key.session();
            String owner = session.usedToken()
                    ? session.name()
                    : ownerOf(session.name().isEmpty() ? id : session.name(), ownerOfKey);
            String credential =
                    owner.isEmpty() && !GENERATED_ID.matcher(id).matches() ? "unknown access key" : "access key " + id;
            return new AuditedSender("", key.isProven() ? owner : "", "", key.isProven() ? "" : owner, credential);
        }
        signIn = cause instanceof InvalidTokenException token ? token.signIn() : exchange.audit().signer;
        if (signIn.usedToken()) {
            return new AuditedSender(
                    "", signIn.name(), signIn.issuer(), "", "token of " + signIn.name() + " by " + signIn.issuer());
        }
        if (!signIn.name().isEmpty()) {
            return new AuditedSender("", ownerOf(signIn.name(), ownerOfKey), "", "", "access key " + signIn.name());
        }
        return cause instanceof InvalidTokenException token
                ? new AuditedSender("", "", "", token.claimedName(), "invalid token")
                : new AuditedSender("", "", "", "", principal.credential());
    }

    /** The line of a refusal must also be written while Kubernetes does not answer. */
    private static String ownerOf(String accessKeyId, UnaryOperator<String> ownerOfKey) {
        try {
            return ownerOfKey.apply(accessKeyId);
        } catch (RuntimeException e) {
            return "";
        }
    }
}
