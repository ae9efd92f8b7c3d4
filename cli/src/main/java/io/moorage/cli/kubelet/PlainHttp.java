package io.moorage.cli.kubelet;

import java.net.http.HttpClient;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.NullMarked;

/** Builds clients for plain HTTP. The JDK's client would set up TLS even if it never uses it, which takes a tenth of a command's time. */
@NullMarked
final class PlainHttp {
    private PlainHttp() {}

    static HttpClient.Builder clientBuilder() {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(new NoTls())
                .sslParameters(new SSLParameters());
    }

    /** Has no implementation: the client uses its context only for https URLs, and follows no redirects. */
    private static final class NoTls extends SSLContext {
        NoTls() {
            super(null, null, "none");
        }
    }
}
