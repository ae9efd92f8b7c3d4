package io.moorage.objectstore;

import com.google.common.primitives.Longs;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;

/**
 * Fails the reading of a body that is shorter than its Content-Length, so that the SDK repeats the request. The JDK's URL connection
 * reports a normal end when the connection closes early, and a part of a file would pass for a damaged file.
 */
@NullMarked
record WholeAnswerClient(SdkHttpClient http) implements SdkHttpClient {
    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        ExecutableHttpRequest prepared = http.prepareRequest(request);
        if (request.httpRequest().method() != SdkHttpMethod.GET) {
            return prepared;
        }
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                return counted(prepared.call());
            }

            @Override
            public void abort() {
                prepared.abort();
            }
        };
    }

    private static HttpExecuteResponse counted(HttpExecuteResponse answer) {
        AbortableInputStream body = answer.responseBody().orElse(null);
        Long length = answer.httpResponse()
                .firstMatchingHeader("Content-Length")
                .map(Longs::tryParse)
                .orElse(null);
        if (body == null || length == null || !answer.httpResponse().isSuccessful()) {
            return answer;
        }
        return HttpExecuteResponse.builder()
                .response(answer.httpResponse())
                .responseBody(AbortableInputStream.create(new Body(body, length), body))
                .build();
    }

    private static final class Body extends InputStream {
        private final InputStream in;
        private long missing;

        Body(InputStream in, long length) {
            this.in = in;
            this.missing = length;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = in.read(bytes, offset, length);
            if (count < 0 && missing > 0) {
                throw new EOFException("the connection ended " + missing + " bytes before the end of the answer");
            }
            missing -= Math.max(0, count);
            return count;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }

    @Override
    public String clientName() {
        return http.clientName();
    }

    @Override
    public void close() {
        http.close();
    }
}
