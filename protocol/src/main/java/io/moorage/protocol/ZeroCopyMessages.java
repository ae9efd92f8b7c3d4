package io.moorage.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.Detachable;
import io.grpc.HasByteBuffer;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Parses messages without copying their one long byte field: it refers to the network buffers that gRPC received. These
 * buffers are reference-counted. The handler of a message must call {@link #release} when it is done, and must not use
 * any part of the message afterwards. Thread-safe.
 *
 * <p>gRPC passes its buffers on by {@link Detachable} and {@link HasByteBuffer} (since grpc-java 1.39). With a
 * transport that does not support them, messages are copied as usual, and releasing them has no effect.
 */
public final class ZeroCopyMessages<T extends Message> implements MethodDescriptor.Marshaller<T> {
    private final MethodDescriptor.Marshaller<T> copying;
    private final T prototype;
    private final FieldDescriptor longField;
    /** The buffers of each message that was not released yet, by identity. */
    private final Map<T, InputStream> buffersOf = Collections.synchronizedMap(new IdentityHashMap<>());

    /**
     * @param copying the ordinary marshaller
     * @param longField number of the field, which must be of type bytes and not repeated
     */
    public ZeroCopyMessages(MethodDescriptor.Marshaller<T> copying, T prototype, int longField) {
        this.copying = copying;
        this.prototype = prototype;
        this.longField = prototype.getDescriptorForType().findFieldByNumber(longField);
    }

    /** Returns the service with zero-copy requests of one method. */
    public ServerServiceDefinition requestsIn(ServerServiceDefinition service, MethodDescriptor<T, ?> method) {
        ServerServiceDefinition.Builder built =
                ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
        for (ServerMethodDefinition<?, ?> each : service.getMethods()) {
            if (each.getMethodDescriptor().getFullMethodName().equals(method.getFullMethodName())) {
                @SuppressWarnings("unchecked")
                ServerMethodDefinition<T, Object> own = (ServerMethodDefinition<T, Object>) each;
                built.addMethod(
                        own.getMethodDescriptor().toBuilder()
                                .setRequestMarshaller(this)
                                .build(),
                        own.getServerCallHandler());
            } else {
                built.addMethod(each);
            }
        }
        return built.build();
    }

    /** Returns the method with zero-copy responses. */
    public <R> MethodDescriptor<R, T> responsesOf(MethodDescriptor<R, T> method) {
        return method.toBuilder(method.getRequestMarshaller(), this).build();
    }

    @Override
    public InputStream stream(T message) {
        return copying.stream(message);
    }

    @Override
    public T parse(InputStream stream) {
        if (!(stream instanceof KnownLength)
                || !(stream instanceof Detachable owner)
                || !(stream instanceof HasByteBuffer buffers)
                || !buffers.byteBufferSupported()) {
            return copying.parse(stream);
        }
        InputStream own = owner.detach();
        try {
            T message = parse(bytes(own));
            buffersOf.put(message, own);
            return message;
        } catch (IOException e) {
            close(own);
            throw Status.INTERNAL
                    .withDescription("a message cannot be read: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /**
     * Takes the long field out of the message, because protobuf copies fields that span several buffers. The others are
     * short.
     */
    @SuppressWarnings("unchecked")
    T parse(ByteString bytes) throws InvalidProtocolBufferException {
        Message.Builder message = prototype.newBuilderForType();
        WireFields fields = new WireFields(bytes);
        ByteString others = ByteString.EMPTY;
        while (fields.next()) {
            if (fields.number() == longField.getNumber() && fields.hasLength()) {
                message.setField(longField, fields.content());
            } else {
                others = others.concat(fields.whole());
            }
        }
        return (T) message.mergeFrom(others).build();
    }

    /** Returns the stream's buffers as one string, without copying them. */
    private static ByteString bytes(InputStream stream) throws IOException {
        // A marked stream keeps skipped buffers until it is closed.
        stream.mark(stream.available());
        List<ByteString> parts = new ArrayList<>();
        while (stream.available() > 0) {
            ByteBuffer part = ((HasByteBuffer) stream).getByteBuffer();
            if (part == null || !part.hasRemaining()) {
                throw new InvalidProtocolBufferException("the message ends early");
            }
            parts.add(UnsafeByteOperations.unsafeWrap(part));
            stream.skipNBytes(part.remaining());
        }
        stream.reset();
        return ByteString.copyFrom(parts);
    }

    /** Releases the buffers of a message, which must not be used afterwards. */
    public void release(T message) {
        InputStream stream = buffersOf.remove(message);
        if (stream != null) {
            close(stream);
        }
    }

    private static void close(InputStream stream) {
        try {
            stream.close();
        } catch (IOException e) {
            throw new IllegalStateException("buffers in memory cannot be closed", e);
        }
    }

    /**
     * Iterates over the fields of an encoded message without decoding them (protobuf.dev/programming-guides/encoding).
     * Does not support groups. Not thread-safe.
     */
    private static final class WireFields {
        private static final int MAX_VARINT_BYTES = 10;

        private final ByteString message;
        private int start;
        private int content;
        private int end;
        private int tag;

        WireFields(ByteString message) {
            this.message = message;
        }

        /** Moves to the next field. @return false at the end of the message */
        boolean next() throws InvalidProtocolBufferException {
            start = end;
            if (start == message.size()) {
                return false;
            }
            content = start;
            tag = (int) varint();
            long length = switch (WireFormat.getTagWireType(tag)) {
                case WireFormat.WIRETYPE_VARINT -> {
                    int from = content;
                    varint();
                    int bytes = content - from;
                    content = from;
                    yield bytes;
                }
                case WireFormat.WIRETYPE_FIXED64 -> Long.BYTES;
                case WireFormat.WIRETYPE_FIXED32 -> Integer.BYTES;
                case WireFormat.WIRETYPE_LENGTH_DELIMITED -> varint();
                default -> throw new InvalidProtocolBufferException("field " + number() + " has an unknown wire type");
            };
            if (length < 0 || length > message.size() - content) {
                throw new InvalidProtocolBufferException("field " + number() + " is longer than the message");
            }
            end = content + (int) length;
            return true;
        }

        int number() {
            return WireFormat.getTagFieldNumber(tag);
        }

        /** Whether the field is bytes, text, a message, or packed. */
        boolean hasLength() {
            return WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        }

        ByteString content() {
            return message.substring(content, end);
        }

        /** The whole field, with its tag. */
        ByteString whole() {
            return message.substring(start, end);
        }

        private long varint() throws InvalidProtocolBufferException {
            long value = 0;
            for (int i = 0; i < MAX_VARINT_BYTES && content < message.size(); i++) {
                byte next = message.byteAt(content++);
                value |= (long) (next & 0x7f) << (7 * i);
                if (next >= 0) {
                    return value;
                }
            }
            throw new InvalidProtocolBufferException("a number is longer than the message");
        }
    }
}
