package io.moorage.protocol.bulk;

import io.grpc.MethodDescriptor;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.ReadExtentsRequest;
import io.moorage.protocol.v1.ReadExtentsResponse;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import io.moorage.protocol.v1.StoreServiceGrpc;
import io.moorage.protocol.v1.WriteExtentRequest;
import io.moorage.protocol.v1.WriteExtentResponse;
import org.jspecify.annotations.NullMarked;

/** The methods that may use a bulk connection: these two of ExtentService, StoreService.Converse and ReplicaService.CurrentTerm. Over HTTP/2 they are the same as those of the generated stubs. */
@NullMarked
public final class BulkMethods {

    public static final MethodDescriptor<ReadExtentsRequest, BulkMessage<ReadExtentsResponse>> READ =
            ExtentServiceGrpc.getReadMethod().toBuilder(
                            ExtentServiceGrpc.getReadMethod().getRequestMarshaller(),
                            new BulkMessage.Marshaller<>(
                                    ExtentServiceGrpc.getReadMethod().getResponseMarshaller(),
                                    ReadExtentsResponse.getDefaultInstance()))
                    .build();

    public static final MethodDescriptor<BulkMessage<WriteExtentRequest>, WriteExtentResponse> WRITE =
            ExtentServiceGrpc.getWriteMethod().toBuilder(
                            new BulkMessage.Marshaller<>(
                                    ExtentServiceGrpc.getWriteMethod().getRequestMarshaller(),
                                    WriteExtentRequest.getDefaultInstance()),
                            ExtentServiceGrpc.getWriteMethod().getResponseMarshaller())
                    .build();

    private BulkMethods() {}

    /** Whether a method has the name of one of these. */
    public static boolean includes(MethodDescriptor<?, ?> method) {
        String name = method.getFullMethodName();
        return name.equals(READ.getFullMethodName())
                || name.equals(WRITE.getFullMethodName())
                || name.equals(ReplicaServiceGrpc.getCurrentTermMethod().getFullMethodName())
                || isConversation(method);
    }

    /** Whether a method streams small calls and their answers, which have all their bytes in fields. */
    static boolean isConversation(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName()
                .equals(StoreServiceGrpc.getConverseMethod().getFullMethodName());
    }
}
