/**
 * A second transport for the gRPC methods that carry the bytes of extents and the small calls, {@link io.moorage.protocol.bulk.BulkMethods}. It needs a
 * fraction of HTTP/2's CPU time (docs/development/design/transfer.md). Start reading at {@link io.moorage.protocol.bulk.BulkChannel} and
 * {@link io.moorage.protocol.bulk.BulkServer}. The package knows nothing of groups, volumes or disks.
 *
 * <p>Callers and handlers use gRPC's interfaces, and do not know which transport carries a call. They must use asynchronous stubs, callers with
 * automatic flow control, and send only while the call is ready. Request headers and deadlines are not transmitted. Reads and writes
 * of a node in the same process need no connection: see {@code InProcessCall}.
 *
 * <h2>Protocol</h2>
 *
 * A <i>bulk connection</i> goes to the port of the gRPC service. The client sends the 8 bytes {@code MOORAGE1}, then the same TLS handshake
 * as for gRPC. Frames of any number of calls follow, in big-endian byte order; bulk.proto lists their types.
 *
 * <pre>
 *   type (1 byte) | call id (4) | length of fields (4) | length of data (4) | fields | data
 * </pre>
 *
 * <h2>Ownership of buffers</h2>
 *
 * A method that gets a message or a frame borrows its data until it returns. To keep the data for longer, it retains the buffer and
 * releases it later. The code that has allocated a buffer releases it, and does not change it after passing it on. A
 * {@link io.moorage.protocol.bulk.BufferOutputStream} borrows in the same way, and cannot retain.
 */
package io.moorage.protocol.bulk;
