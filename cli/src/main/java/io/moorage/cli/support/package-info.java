/**
 * Collects the archive of {@code moorage support-bundle}. Start at {@link io.moorage.cli.support.SupportBundle}, through which everything
 * passes. Nothing here reads a stored file or changes a cluster.
 */
package io.moorage.cli.support;
