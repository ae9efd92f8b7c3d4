package io.moorage.mount.control;

import org.jspecify.annotations.NullMarked;

/**
 * How a mount reaches its API servers. It can be replaced while the mount is in use, and is never written to a disk.
 *
 * @param url http://HOST:PORT or https://HOST:PORT
 * @param certificateAuthority the only trusted CAs, in PEM; empty for those of the JDK
 * @param authorization value of the Authorization header, such as "Bearer TOKEN"
 * @param portOwner as {@link io.moorage.sdk.internal.PortOwner#encode} gives it; empty if any program at the address gets the credentials
 */
@NullMarked
public record ApiAccess(String url, String certificateAuthority, String authorization, String portOwner) {
    /** For a server that TLS proves. */
    public ApiAccess(String url, String certificateAuthority, String authorization) {
        this(url, certificateAuthority, authorization, "");
    }

    /** Without credentials. */
    @Override
    public String toString() {
        return url;
    }
}
