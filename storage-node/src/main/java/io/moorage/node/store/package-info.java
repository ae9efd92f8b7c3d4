/**
 * The replicated state of one Raft group: volumes, their entries, and everything that belongs to them.
 *
 * <p>Start with {@link io.moorage.node.store.GroupStore}, which applies the entries of the Raft log, and
 * {@link io.moorage.node.store.StoreView}, which reads. The path of a command: {@code GroupStore.apply} → {@code
 * ApplyContext.apply} → a class in {@code operations}, {@code history}, {@code mounts} or {@code volumes} → {@code CurrentEntries}.
 *
 * <p>Each subpackage has one subject, and may use only those before it in this list: {@code command}, {@code record}, {@code state},
 * {@code requests}, {@code extents}, {@code versions}, {@code entries}, {@code leases}, {@code trees}, {@code operations},
 * {@code history}, {@code mounts}, {@code volumes}, {@code scans}, this package, and {@code repair}.
 *
 * <p>This package must not know clocks, random numbers, threads or Raft: applying a log entry gives the same bytes on every
 * replica. It does not touch extent files either; {@link io.moorage.node.store.GroupStore.ApplyOutcome} says which extents are
 * no longer referenced.
 *
 * <p>{@link io.moorage.node.store.record} lists every record on disk.
 */
package io.moorage.node.store;
