package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.moorage.crds.CommonTypes.Reference;

/** A key of the transit secrets engine of HashiCorp Vault, and how the operator signs in there. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
        value = "has(self.tokenSecretRef) != has(self.kubernetesAuth)",
        message = "must have exactly one of tokenSecretRef and kubernetesAuth")
public record VaultTransit(
        @JsonPropertyDescription(
                "URL of Vault, such as https://vault.example.org:8200. It must be in spec.vaultAddresses of the StorageCluster.")
        @Required
        @Size(min = 1, max = 512)
        @Pattern("^https://[-A-Za-z0-9.]+(:[0-9]+)?$")
        String address,

        @JsonPropertyDescription(
                "Namespace of Vault Enterprise or HCP Vault that has the transit engine and the auth method, such as admin. If omitted, the root namespace.")
        @Size(min = 1, max = 256)
        @Pattern("^[-A-Za-z0-9_][-A-Za-z0-9_.]*(/[-A-Za-z0-9_][-A-Za-z0-9_.]*)*/?$")
        String namespace,

        @JsonPropertyDescription("Path at which the transit engine is mounted.")
        @Default("transit")
        @Size(min = 1, max = 256)
        @Pattern(PATH)
        String mount,

        @JsonPropertyDescription(
                "Name of the key. The operator needs the capability update for encrypt, decrypt and rewrap with it.")
        @Required
        @Size(min = 1, max = 256)
        @Pattern("^[A-Za-z0-9_][-A-Za-z0-9_.]*$")
        String key,

        @JsonPropertyDescription(
                "Secret whose entry ca.crt has the CA certificates of Vault. If omitted, public authorities are trusted.")
        Reference caSecretRef,

        @JsonPropertyDescription(
                "Secret whose entry vaultToken is a token of Vault. The operator renews it if it is renewable.")
        Reference tokenSecretRef,

        @JsonPropertyDescription("Signs in with Vault's Kubernetes auth method.")
        KubernetesAuth kubernetesAuth) {
    private static final String PATH = "^[-A-Za-z0-9_]+(/[-A-Za-z0-9_]+)*$";

    public VaultTransit {
        mount = mount == null ? "transit" : mount;
    }

    /** A role of Vault's Kubernetes auth method. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record KubernetesAuth(
            @JsonPropertyDescription("Path at which the auth method is mounted.")
            @Default("kubernetes")
            @Size(min = 1, max = 256)
            @Pattern(PATH)
            String mount,

            @JsonPropertyDescription("Role in Vault. Its audience must be moorage: followed by the address.")
            @Required
            @Size(min = 1, max = 256)
            String role,

            @JsonPropertyDescription(
                    "ServiceAccount that the role is bound to. A Role must allow the operator to create tokens for it.")
            @Required
            Reference serviceAccountRef) {
        public KubernetesAuth {
            mount = mount == null ? "kubernetes" : mount;
        }
    }
}
