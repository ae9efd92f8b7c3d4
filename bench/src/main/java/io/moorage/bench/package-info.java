/**
 * Load generators and benchmarks, which the scripts in {@code bench/} start. docs/performance.md and the design pages
 * have their results.
 *
 * <ul>
 *   <li>{@link io.moorage.bench.S3Load}: many large uploads at once
 *   <li>{@link io.moorage.bench.KvTurns}: keys over gRPC, beside etcd
 *   <li>{@link io.moorage.bench.ManyFiles} and {@link io.moorage.bench.ManyExtents}: fill a volume
 *   <li>{@link io.moorage.bench.ApplyBenchmark}: the state machine alone, by JMH
 * </ul>
 */
package io.moorage.bench;
