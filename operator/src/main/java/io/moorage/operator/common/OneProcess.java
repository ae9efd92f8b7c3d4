package io.moorage.operator.common;

import io.moorage.protocol.tls.TlsIdentity;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Describes the only cluster of an operator in {@code moorage serve}. Its storage node, API server and mover are in the operator's process,
 * at the addresses of {@link io.moorage.protocol.InProcess}. So the cluster has no pods, and none of the Kubernetes objects around them.
 *
 * @param restUrl and {@code s3Url}: as users' Secrets and the status name them
 * @param hosts further host names and IP addresses in the certificate of the API server
 * @param certificates returns those that the API server presents, which may be the user's own
 */
@NullMarked
public record OneProcess(String restUrl, String s3Url, List<String> hosts, Supplier<List<TlsIdentity>> certificates) {}
