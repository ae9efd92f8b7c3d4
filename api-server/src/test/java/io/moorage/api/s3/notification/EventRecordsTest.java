package io.moorage.api.s3.notification;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.api.feed.NotificationRule;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class EventRecordsTest {

    private static List<NotificationRule> rules(String name, String value) throws IOException {
        return BucketNotifications.read(
                new ByteArrayInputStream("""
                <NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::target</Queue>
                <Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event>
                <Filter><S3Key><FilterRule><Name>%s</Name><Value>%s</Value></FilterRule></S3Key></Filter>
                </QueueConfiguration></NotificationConfiguration>""".formatted(name, value).getBytes(UTF_8)));
    }

    private static JsonNode record(Change.Builder change) throws IOException {
        return new ObjectMapper()
                .valueToTree(new EventRecords("us-east-1")
                        .of(
                                "b",
                                rules("prefix", ""),
                                List.of(change.setKey("k").setVersion(9).build()),
                                gone -> Optional.empty()))
                .at("/Records/0");
    }

    @ParameterizedTest
    @CsvSource({
        "prefix, year%3D2026/, year=2026/a, true",
        "prefix, my+photos/, my photos/a, true",
        "prefix, c++/, c++/a, true",
        "prefix, %2Fa, /a, true",
        "suffix, 100%, a 100%, true",
        "suffix, %C3%A9.jpg, café.jpg, true",
        "prefix, my+photos/, myphotos/a, false"
    })
    void filtersMatchEncodedAndAsTheyAre(String name, String value, String key, boolean selects) throws IOException {
        assertThat(rules(name, value).get(0).selects(key)).isEqualTo(selects);
    }

    @ParameterizedTest
    @CsvSource({"prefix, /in/", "prefix, in/*", "suffix, *.jpg"})
    void filtersThatMatchNothingAreRefused(String name, String value) {
        assertThatThrownBy(() -> rules(name, value)).hasMessageContaining(name + " '" + value + "'");
    }

    /** S3RecordModel of Powertools for AWS Lambda demands these. */
    @Test
    void aCreationWhoseVersionIsGoneHasAllRequiredFields() throws IOException {
        JsonNode record =
                record(Change.newBuilder().setKind(ChangeKind.CHANGE_KIND_PUT).setSize(6));
        assertThat(record.at("/requestParameters/sourceIPAddress").asText()).isEqualTo("0.0.0.0");
        assertThat(record.at("/responseElements/x-amz-request-id").asText()).isNotEmpty();
        assertThat(record.at("/responseElements/x-amz-id-2").asText()).isNotEmpty();
        assertThat(record.at("/s3/object/eTag").asText()).endsWith("9-1");
        assertThat(record.at("/s3/object/size").asLong()).isEqualTo(6);
    }

    @Test
    void eventsNameKeptIds() throws IOException {
        String id = "3f0c7b1e-9a54-4c0f-8a55-0d1f6f3b2a01";
        for (Change.Builder change : List.of(
                Change.newBuilder().setKind(ChangeKind.CHANGE_KIND_PUT).setVersionId(id),
                Change.newBuilder()
                        .setKind(ChangeKind.CHANGE_KIND_DELETED)
                        .setDeleteMarker(true)
                        .setVersionId(id),
                Change.newBuilder()
                        .setKind(ChangeKind.CHANGE_KIND_RESTORED)
                        .setVersionId("5")
                        .setRemovedVersion(8)
                        .setRemovedVersionId(id))) {
            assertThat(record(change).at("/s3/object/versionId").asText()).isEqualTo(id);
        }
    }

    @Test
    void theRemovalOfTheNullVersionNamesIt() throws IOException {
        JsonNode record = record(Change.newBuilder()
                .setKind(ChangeKind.CHANGE_KIND_VERSION_REMOVED)
                .setRemovedVersion(0));
        assertThat(record.path("eventName").asText()).isEqualTo("ObjectRemoved:Delete");
        assertThat(record.at("/s3/object/versionId").asText()).isEqualTo("null");
    }
}
