package io.moorage.mount.csi;

import com.google.protobuf.BoolValue;
import io.grpc.stub.StreamObserver;
import io.moorage.mount.csi.v1.GetPluginCapabilitiesResponse;
import io.moorage.mount.csi.v1.GetPluginInfoResponse;
import io.moorage.mount.csi.v1.IdentityGrpc;
import io.moorage.mount.csi.v1.Nothing;
import io.moorage.mount.csi.v1.PluginCapability;
import io.moorage.mount.csi.v1.ProbeResponse;
import io.moorage.protocol.BuildVersion;
import org.jspecify.annotations.NullMarked;

/** Tells the kubelet and the sidecars what the driver is, and what it can do. */
@NullMarked
final class IdentityService extends IdentityGrpc.IdentityImplBase {
    private final String driver;

    IdentityService(String driver) {
        this.driver = driver;
    }

    @Override
    public void getPluginInfo(Nothing request, StreamObserver<GetPluginInfoResponse> response) {
        CsiCalls.answer(
                response,
                () -> GetPluginInfoResponse.newBuilder()
                        .setName(driver)
                        .setVendorVersion(BuildVersion.CURRENT)
                        .build());
    }

    @Override
    public void getPluginCapabilities(Nothing request, StreamObserver<GetPluginCapabilitiesResponse> response) {
        var capabilities = GetPluginCapabilitiesResponse.newBuilder();
        capabilities
                .addCapabilitiesBuilder()
                .getServiceBuilder()
                .setType(PluginCapability.Service.Type.CONTROLLER_SERVICE);
        capabilities
                .addCapabilitiesBuilder()
                .getVolumeExpansionBuilder()
                .setType(PluginCapability.VolumeExpansion.Type.ONLINE);
        CsiCalls.answer(response, capabilities::build);
    }

    @Override
    public void probe(Nothing request, StreamObserver<ProbeResponse> response) {
        CsiCalls.answer(
                response,
                () -> ProbeResponse.newBuilder().setReady(BoolValue.of(true)).build());
    }
}
