package io.moorage.api.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.api.s3.S3Routes.Route;
import io.moorage.api.s3.auth.BucketPolicy;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.BucketOperations;
import io.moorage.api.s3.bucket.BucketSettings;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.notification.BucketNotifications;
import io.moorage.api.s3.object.FormUploads;
import io.moorage.api.s3.object.ObjectDeletes;
import io.moorage.client.form.ClusterKeys;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class S3RoutesTest {
    /** Only the table is used; no handler is called. */
    private static final S3Routes ROUTES = routes();

    static S3Routes routes() {
        Authorization authorization = new Authorization(null);
        ObjectEncryption encryption = new ObjectEncryption(ClusterKeys.NONE);
        return new S3Routes(
                null,
                authorization,
                new BucketOperations(null, null, null, null, authorization, null, name -> {}),
                new ObjectDeletes(authorization),
                new FormUploads(null, authorization, encryption, null),
                new BucketSettings(null, encryption),
                encryption,
                new AccessControlLists(null, null),
                new BucketNotifications(null, null));
    }

    private static Route resolve(String method, String path, String query, String... headers) {
        RequestHead head = RequestHead.of(method, path, query, Headers.of(headers), Instant.EPOCH);
        return ROUTES.resolve(head, S3Target.parse(path, "", "", List.of()));
    }

    @Test
    void everyRouteIsReached() {
        for (Route route : ROUTES.all()) {
            String path = switch (route.level()) {
                case SERVICE -> "/";
                case BUCKET -> "/b";
                case OBJECT -> "/b/k";
            };
            String query = route.subresource().equals("list-type") ? "list-type=2" : route.subresource();
            assertThat(
                            route.method().equals("COPY")
                                    ? resolve("PUT", path, query, "X-Amz-Copy-Source", "/a/b")
                                    : resolve(route.method(), path, query))
                    .isEqualTo(route);
        }
    }

    @Test
    void policiesCanNameTheActionOfEveryRoute() {
        for (Route route : ROUTES.all()) {
            if (route.permission() != null && route.handler() != null) {
                for (String version : new String[] {"", "Version"}) {
                    String action = route.permission().action().replace("[Version]", version);
                    BucketPolicy.parse(
                            "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"" + action
                                    + "\",\"Resource\":\"arn:aws:s3:::b\"}}",
                            "b");
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "GET, /b, prefix=a&unknown=1, ListObjects",
        "GET, /b, list-type=1, ListObjects",
        "GET, /b/k, versionId=3&x-id=GetObject, GetObject",
        "GET, /b/k, partNumber=2, GetObject",
        "PUT, /b/k, partNumber=2, UploadPart",
        "POST, /b/k, complete, CompleteMultipartUpload",
        "PUT, /b/k, uploadId=a&partNumber=1, UploadPart",
        "GET, /b/k, uploadId=a, ListParts",
        "HEAD, /b/k, acl, HeadObject",
        "OPTIONS, /b/k, acl, OptionsObject",
        "GET, /b/k, versioning, GetObject",
        "POST, /b, '', PostObject",
    })
    void parametersThatOperationsShare(String method, String path, String query, String operation) {
        assertThat(resolve(method, path, query).operation()).isEqualTo(operation);
    }

    @Test
    void requestsWithoutRoute() {
        assertThat(catchThrowableOfType(S3Exception.class, () -> resolve("GET", "/b", "acl&tagging")))
                .hasMessage("Conflicting query string parameters: acl, tagging")
                .extracting(S3Exception::code)
                .isEqualTo(S3ErrorCode.INVALID_ARGUMENT);
        for (String[] request : new String[][] {
            {"PATCH", "/b/k", ""}, {"DELETE", "/", ""}, {"POST", "/", ""}, {"DELETE", "/b", "acl"}, {"POST", "/b/k", ""}
        }) {
            assertThat(catchThrowableOfType(S3Exception.class, () -> resolve(request[0], request[1], request[2]))
                            .code())
                    .as(String.join(" ", request))
                    .isEqualTo(S3ErrorCode.METHOD_NOT_ALLOWED);
        }
    }

    @Test
    void requestsThatNameAVersionNeedTheirOwnAction() {
        assertThat(resolve("GET", "/b/k", "").permission().action(false)).isEqualTo("s3:GetObject");
        assertThat(resolve("GET", "/b/k", "").permission().action(true)).isEqualTo("s3:GetObjectVersion");
        assertThat(resolve("PUT", "/b/k", "tagging").permission().action(true)).isEqualTo("s3:PutObjectVersionTagging");
        assertThat(resolve("PUT", "/b/k", "").permission().action(true)).isEqualTo("s3:PutObject");
    }
}
