package io.moorage.objectstore;

import com.azure.core.credential.TokenCredential;
import com.azure.identity.WorkloadIdentityCredentialBuilder;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.common.base.Suppliers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/**
 * The identity that EKS, AKS or GKE has given to this pod. Their webhooks describe it in environment variables, and the SDKs renew its tokens.
 * All targets share the credentials, so that a token is fetched once. {@link IdentityGrants} says who may use them.
 *
 * <p>The default chains of AWS and Azure are not used: they would fall back to the identity of the machine, which no administrator has granted to Moorage.
 */
@NullMarked
final class WorkloadIdentity {
    /** Limit of a request to a token service, with its retries. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Supplier<Optional<AwsCredentialsProvider>> AWS = Suppliers.memoize(WorkloadIdentity::findAws);
    private static final Supplier<Optional<TokenCredential>> AZURE = Suppliers.memoize(WorkloadIdentity::findAzure);

    private WorkloadIdentity() {}

    /** Returns the credentials of an IAM role for service accounts (IRSA) or of EKS Pod Identity; empty if the pod has neither. */
    @SuppressWarnings("UnnecessaryMethodReference") // It hides close(): a client closes a provider that can be closed.
    static Optional<AwsCredentialsProvider> aws() {
        return AWS.get().map(shared -> shared::resolveCredentials);
    }

    /** Returns the credentials of Microsoft Entra Workload ID; empty if the pod has none. */
    static Optional<TokenCredential> azure() {
        return AZURE.get();
    }

    /** Returns the application default credentials, which GKE provides; empty if there are none. May ask the metadata server. */
    static Optional<GoogleCredentials> google() {
        try {
            return Optional.of(GoogleCredentials.getApplicationDefault(() -> GoogleTransport.FOR_TOKENS));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** An IAM role for service accounts, and the file with the pod's token. */
    record WebIdentity(String roleArn, Path tokenFile) {}

    /** Returns empty if the pod has no IAM role for service accounts. */
    static Optional<WebIdentity> webIdentity() {
        return variable("AWS_ROLE_ARN")
                .flatMap(role ->
                        variable("AWS_WEB_IDENTITY_TOKEN_FILE").map(file -> new WebIdentity(role, Path.of(file))));
    }

    /** Returns a client of the AWS Security Token Service. The caller closes it. */
    static StsClient sts(AwsCredentialsProvider caller) {
        return StsClient.builder()
                .httpClient(AwsTransport.forTokens())
                .region(Region.of(awsRegion()))
                .credentialsProvider(caller)
                .overrideConfiguration(settings -> settings.apiCallTimeout(TIMEOUT))
                .build();
    }

    /** Returns the region of this process. It selects Amazon's partition, such as China, which no redirect leaves. */
    static String awsRegion() {
        return variable("AWS_REGION").or(() -> variable("AWS_DEFAULT_REGION")).orElse("us-east-1");
    }

    private static Optional<AwsCredentialsProvider> findAws() {
        if (webIdentity().isPresent()) {

            return Optional.of(StsWebIdentityTokenFileCredentialsProvider.builder()
                    .stsClient(sts(AnonymousCredentialsProvider.create()))
                    .build());
        }
        return areSet("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                ? Optional.of(ContainerCredentialsProvider.create())
                : Optional.empty();
    }

    private static Optional<TokenCredential> findAzure() {
        // The webhook names the authority, so Microsoft's public cloud need not confirm it.
        return areSet("AZURE_CLIENT_ID", "AZURE_TENANT_ID", "AZURE_FEDERATED_TOKEN_FILE")
                ? Optional.of(new WorkloadIdentityCredentialBuilder()
                        .disableInstanceDiscovery()
                        .httpClient(AzureTransport.forTokens())
                        .build())
                : Optional.empty();
    }

    private static boolean areSet(String... names) {
        return Stream.of(names).allMatch(name -> variable(name).isPresent());
    }

    private static Optional<String> variable(String name) {
        return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isBlank());
    }
}
