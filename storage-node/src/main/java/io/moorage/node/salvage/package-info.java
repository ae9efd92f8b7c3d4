/**
 * Copies the readable records of a damaged state into a new one ({@code docs/development/design/recovery.md}). Start with
 * {@link io.moorage.node.salvage.SalvagedRecords}. This package changes no file of the damaged state, and knows nothing of Raft.
 * {@link io.moorage.node.store.repair.StateRepair} makes the copied records consistent.
 */
package io.moorage.node.salvage;
