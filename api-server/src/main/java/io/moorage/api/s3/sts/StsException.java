package io.moorage.api.s3.sts;

import io.javalin.http.Context;
import io.moorage.api.errors.HttpError;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;

/** Ends a request to the Security Token Service with an error document of the AWS query protocol, which differs from that of S3. */
final class StsException extends HttpError {
    private static final long serialVersionUID = 1L;

    private final String code;

    StsException(int status, String code, String message) {
        super(status, message);
        this.code = code;
    }

    static StsException validation(String message) {
        return new StsException(400, "ValidationError", message);
    }

    /** @param message is also the rule in the audit log, so it must not quote the credentials */
    static StsException accessDenied(String message) {
        StsException denial = new StsException(403, "AccessDenied", message);
        denial.refusedBy(message);
        return denial;
    }

    /** Translates what went wrong with a signature. */
    static StsException of(S3Exception e) {
        String code = switch (e.code()) {
            case INVALID_ACCESS_KEY_ID, INVALID_TOKEN -> "InvalidClientTokenId";
            case AUTHORIZATION_HEADER_MALFORMED -> "IncompleteSignature";
            case SLOW_DOWN -> "Throttling";
            default -> e.code().code();
        };
        StsException translated = new StsException(e.status(), code, e.getMessage());
        e.headers().forEach(translated::header);
        translated.translates(e);
        return translated;
    }

    @Override
    public void write(Context context, String requestId) {
        writeHead(context);
        XmlDocument document = xml -> xml.root("ErrorResponse", SecurityTokenService.NAMESPACE, () -> {
            xml.element("Error", () -> {
                xml.text("Type", status() < 500 ? "Sender" : "Receiver");
                xml.text("Code", code);
                xml.text("Message", getMessage());
            });
            xml.text("RequestId", requestId);
        });
        context.contentType(SecurityTokenService.CONTENT_TYPE);
        context.result(document.bytes());
    }
}
