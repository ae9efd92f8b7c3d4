package io.moorage.it.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.reflect.ClassPath;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.Items;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The records of the module sdk, {@code openapi.yaml} and the answers of a release describe the same API. */
class ContractTest {
    private static final Map<String, Class<?>> RECORDS = records();

    private static Map<String, Class<?>> records() {
        try {
            return ClassPath.from(Items.class.getClassLoader())
                    .getTopLevelClasses(Items.class.getPackageName())
                    .stream()
                    .map(ClassPath.ClassInfo::load)
                    .flatMap(type -> Stream.concat(Stream.of(type), Stream.of(type.getDeclaredClasses())))
                    .filter(type -> type.isRecord() && type != Items.class)
                    .collect(Collectors.toMap(OpenApiSchemas::nameOf, record -> record));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void everyRecordHasASchemaWithTheSameFields() {
        OpenApiSchemas schemas = new OpenApiSchemas();
        OpenApiSchemas.DOCUMENT.at("/components/schemas").forEachEntry((name, schema) -> {
            if (schema.has("properties")) {
                assertThat(RECORDS)
                        .as("x-record of " + name)
                        .containsKey(schema.path("x-record").asText());
                schemas.compare(name, schema, RECORDS.get(schema.get("x-record").asText()), false);
            }
        });
        assertThat(schemas.differences).isEmpty();
        assertThat(schemas.records).containsAll(RECORDS.values());
    }

    @Test
    void recordingCoversEveryOperation() throws IOException {
        Set<String> documented = new TreeSet<>();
        OpenApiSchemas.DOCUMENT
                .get("paths")
                .forEachEntry((path, methods) -> methods.fieldNames()
                        .forEachRemaining(method -> documented.add(method.toUpperCase(Locale.ROOT) + " " + path)));
        documented.removeIf(operation -> operation.startsWith("PARAMETERS"));
        assertThat(WireScenario.recorded().stream().map(WireScenario.Exchange::operation))
                .containsAll(documented);
    }

    /** A client of this release works with the servers of that one. */
    @Test
    void recordsReadTheAnswersOfTheReleaseWithoutLoss() throws IOException {
        OpenApiSchemas schemas = new OpenApiSchemas();
        List<String> lost = new ArrayList<>();
        for (WireScenario.Exchange exchange : WireScenario.recorded()) {
            if (!exchange.body().isNull()) {
                JsonNode schema = OpenApiSchemas.resolve(exchange.schema());
                schemas.validate(exchange.request(), schema, exchange.body());
                Class<?> record = RECORDS.get(schema.path("x-record").asText());
                if (record != null) {
                    byte[] again = Wire.JSON.writeValueAsBytes(Wire.JSON.treeToValue(exchange.body(), record));
                    WireScenario.compare(exchange.request(), exchange.body(), Wire.JSON.readTree(again), true, lost);
                }
            }
        }
        assertThat(schemas.differences).isEmpty();
        assertThat(lost).isEmpty();
    }
}
