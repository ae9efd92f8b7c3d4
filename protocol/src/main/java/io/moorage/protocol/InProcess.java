package io.moorage.protocol;

import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerBuilder;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import org.jspecify.annotations.NullMarked;

/**
 * Addresses of gRPC servers in the caller's own process, as {@code moorage serve} has them. Calls to them cross no socket and no TLS. They
 * have no role either: all code of a process can read the same files.
 */
@NullMarked
public final class InProcess {
    /** In place of a host name. */
    public static final String HOST = "in-process";

    public static final int NODE_PORT = 9200;
    public static final String NODE = HOST + ":" + NODE_PORT;
    public static final String MOVER = HOST + ":9400";

    private InProcess() {}

    /** Whether an address, written host:port, names a server in this process. */
    public static boolean isAddress(String address) {
        return address.startsWith(HOST + ":");
    }

    public static ManagedChannelBuilder<?> channel(String address) {
        return InProcessChannelBuilder.forName(address);
    }

    public static ServerBuilder<?> server(String address) {
        return InProcessServerBuilder.forName(address);
    }
}
