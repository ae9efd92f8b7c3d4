package io.moorage.localkubernetes.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Base64;
import org.junit.jupiter.api.Test;

/** The bodies were recorded from {@code kubectl create} 1.35. */
class ProtobufBodiesTest {
    private static final String SECRET =
            "azhzAAoMCgJ2MRIGU2VjcmV0EiwKEQoBcxIAGgAiACoAMgA4AEIAEgkKA2JpbhIC/wASCQoFZW1wdHkSABoBdBoAIgA=";
    private static final String CONFIG_MAP =
            "azhzAAoPCgJ2MRIJQ29uZmlnTWFwEicKEQoBYxIAGgAiACoAMgA4AEIAEgcKAWESAsOkGgkKA2JpbhIC/wAaACIA";
    private static final String NAMESPACE = "azhzAAoPCgJ2MRIJTmFtZXNwYWNlEhkKEQoBbhIAGgAiACoAMgA4AEIAEgAaAgoAGgAiAA==";
    private static final String SERVICE_ACCOUNT =
            "azhzAAoUCgJ2MRIOU2VydmljZUFjY291bnQSEwoRCgFhEgAaACIAKgAyADgAQgAaACIA";

    @Test
    void convertsWhatKubectlCreates() {
        assertThat(json(SECRET))
                .isEqualTo("{apiVersion:v1,kind:Secret,data:{bin:/wA=,empty:},type:t,metadata:{name:s}}");
        assertThat(json(CONFIG_MAP))
                .isEqualTo("{apiVersion:v1,kind:ConfigMap,data:{a:ä},binaryData:{bin:/wA=},metadata:{name:c}}");
        assertThat(json(NAMESPACE)).isEqualTo("{apiVersion:v1,kind:Namespace,metadata:{name:n}}");
    }

    @Test
    void refusesWhatItWouldDrop() {
        assertThatThrownBy(() -> json(SERVICE_ACCOUNT)).hasMessageContaining("kind 'ServiceAccount'");
        assertThatThrownBy(() -> json(SECRET.substring(0, 40))).hasMessageContaining("cannot be parsed");
        String withGeneration = SECRET.replace("A4AEIA", "A4AUIA");
        assertThatThrownBy(() -> json(withGeneration)).hasMessageContaining("field 7 of metadata");
    }

    private static String json(String base64) {
        return ProtobufBodies.toJson(Base64.getDecoder().decode(base64))
                .toString()
                .replace("\"", "");
    }
}
