package io.moorage.mount.csi;

import io.grpc.stub.StreamObserver;
import io.moorage.mount.csi.v1.Nothing;
import io.moorage.mount.csi.v1.PluginInfo;
import io.moorage.mount.csi.v1.RegistrationGrpc;
import io.moorage.mount.csi.v1.RegistrationStatus;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers the node plugin. The kubelet calls this service when its socket appears in the directory {@code plugins_registry}. */
@NullMarked
final class KubeletRegistration extends RegistrationGrpc.RegistrationImplBase {
    private static final Logger LOG = LoggerFactory.getLogger(KubeletRegistration.class);

    private final String driver;
    private final Path endpoint;

    /** Takes the path of the node plugin's socket, as the kubelet sees it. */
    KubeletRegistration(String driver, Path endpoint) {
        this.driver = driver;
        this.endpoint = endpoint;
    }

    @Override
    public void getInfo(Nothing request, StreamObserver<PluginInfo> response) {
        CsiCalls.answer(
                response,
                () -> PluginInfo.newBuilder()
                        .setType("CSIPlugin")
                        .setName(driver)
                        .setEndpoint(endpoint.toString())
                        .addSupportedVersions("1.0.0")
                        .build());
    }

    @Override
    public void notifyRegistrationStatus(RegistrationStatus status, StreamObserver<Nothing> response) {
        if (status.getPluginRegistered()) {
            LOG.info("The kubelet has registered {}", driver);
        } else {
            LOG.error("The kubelet cannot register {}, and will try again: {}", driver, status.getError());
        }
        CsiCalls.answer(response, Nothing::getDefaultInstance);
    }
}
