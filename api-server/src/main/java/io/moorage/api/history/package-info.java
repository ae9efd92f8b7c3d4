/**
 * Earlier states of volumes: snapshots, moments of the history window, differences and restores.
 *
 * <p>Start with {@link io.moorage.api.history.SnapshotsApi} and {@link io.moorage.api.history.HistoryApi}, which serve the routes.
 * Handlers of files, keys and objects use {@link io.moorage.api.history.StateSelector} and
 * {@link io.moorage.api.history.SnapshotPath} to find the state that a request names. This package must not know S3 or Kubernetes.
 */
package io.moorage.api.history;
