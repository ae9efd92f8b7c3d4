/**
 * The replicated state of one Raft group: volumes, their entries, and everything that belongs to them.
 *
 * <p>Start with {@link io.moorage.node.store.GroupStore}, which applies the entries of the Raft log, and
 * {@link io.moorage.node.store.StoreView}, which reads. The path of a command: {@code GroupStore.apply} → {@code
 * ApplyContext.apply} → one of the {@code …Operations} → {@code CurrentEntries}, which replaces entries and keeps references to
 * extents, noncurrent versions, leases and the change feed in step. In a mountable volume it also tells {@code FileTree}, which keeps
 * directories, file ids and POSIX fields; {@code MountOperations} has the commands of mounts.
 *
 * <p>This package must not know clocks, random numbers, threads or Raft: applying a log entry gives the same bytes on every
 * replica. It does not touch extent files either; {@link io.moorage.node.store.GroupStore.ApplyOutcome} says which extents are
 * no longer referenced.
 *
 * <p>{@link io.moorage.node.store.record} lists every record on disk.
 */
package io.moorage.node.store;
