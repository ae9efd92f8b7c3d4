/**
 * The small Kubernetes of {@code moorage up}: an API server that {@code kubectl} and Moorage's operator talk to, and
 * the controllers that Moorage needs. {@code docs/development/local-kubernetes.md} tells why it exists and what it
 * supports.
 *
 * <p>Start with {@link io.moorage.localkubernetes.LocalKubernetes}. Packages depend on each other in one direction:
 * {@code controllers} → {@code server} → {@code schema}. Of Moorage's modules only {@code crds} is known here.
 */
package io.moorage.localkubernetes;
