package io.moorage.node.service;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.LostContent;
import io.moorage.protocol.errors.Overload;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates exceptions to an {@link ErrorDetail}, or to a gRPC status with the detail in the trailer "moorage-error-bin". */
final class CallErrors {
    private static final Logger LOG = LoggerFactory.getLogger(CallErrors.class);

    private CallErrors() {}

    static StatusRuntimeException toStatus(Throwable thrown) {
        ErrorDetail detail = detail(thrown);
        Metadata trailers = new Metadata();
        trailers.put(CallException.DETAIL, detail);
        return status(detail.getCode()).withDescription(detail.getMessage()).asRuntimeException(trailers);
    }

    static ErrorDetail detail(Throwable thrown) {
        return detailOf(unwrap(thrown));
    }

    private static Throwable unwrap(Throwable thrown) {
        return thrown instanceof CompletionException && thrown.getCause() != null ? unwrap(thrown.getCause()) : thrown;
    }

    private static ErrorDetail detailOf(Throwable thrown) {
        if (thrown instanceof CallException call) {
            return call.detail();
        }
        if (thrown instanceof Refusal refusal) {
            ErrorDetail.Builder detail = ErrorDetail.newBuilder();
            if (refusal.failure().hasRefusal()) {
                detail.setRefusal(refusal.failure().getRefusal());
            }
            if (refusal.failure().hasAskGroupId()) {
                detail.setAskGroupId(refusal.failure().getAskGroupId());
            }
            return detail.setCode(refusal.failure().getCode())
                    .setMessage(refusal.failure().getMessage())
                    .setNotApplied(true)
                    .setHorizon(refusal.failure().getCurrentVersion())
                    .build();
        }
        if (thrown instanceof ExtentException extent) {
            return ErrorDetail.newBuilder()
                    .setCode(code(extent.reason()))
                    .setMessage(extent.getMessage())
                    .setNotApplied(true)
                    .build();
        }
        if (thrown instanceof LostContent) {
            return ErrorDetail.newBuilder()
                    .setCode(ErrorCode.ERROR_CODE_CORRUPT)
                    .setMessage(thrown.getMessage())
                    .setNotApplied(true)
                    .build();
        }
        if (thrown instanceof StoreIoException unreadable && unreadable.isDamage()) {
            return ErrorDetail.newBuilder()
                    .setCode(ErrorCode.ERROR_CODE_UNAVAILABLE)
                    .setMessage("the state of this replica is damaged, and has to be rebuilt or salvaged first; see"
                            + " `moorage status` (" + unreadable.getMessage() + ")")
                    .build();
        }
        Optional<ErrorDetail> overload = Overload.detailOf(thrown);
        if (overload.isPresent()) {
            LOG.debug("a call has found no memory or thread", thrown);
            return overload.get();
        }
        LOG.error("a call failed with an unexpected exception", thrown);
        return ErrorDetail.newBuilder()
                .setCode(ErrorCode.ERROR_CODE_INTERNAL)
                .setMessage(Reasons.of(thrown) + "; the log of the storage node has the details")
                .build();
    }

    private static ErrorCode code(ExtentException.Reason reason) {
        return switch (reason) {
            case MISSING -> ErrorCode.ERROR_CODE_EXTENT_MISSING;
            case CORRUPT -> ErrorCode.ERROR_CODE_CORRUPT;
            case INVALID -> ErrorCode.ERROR_CODE_INVALID_ARGUMENT;
            case DISK_FULL -> ErrorCode.ERROR_CODE_DISK_FULL;
            case FAILED -> ErrorCode.ERROR_CODE_UNAVAILABLE;
        };
    }

    private static Status status(ErrorCode code) {
        return switch (code) {
            case ERROR_CODE_INVALID_ARGUMENT, ERROR_CODE_TOO_LARGE -> Status.INVALID_ARGUMENT;
            case ERROR_CODE_NOT_FOUND,
                    ERROR_CODE_VOLUME_NOT_FOUND,
                    ERROR_CODE_GROUP_NOT_FOUND,
                    ERROR_CODE_EXTENT_MISSING -> Status.NOT_FOUND;
            case ERROR_CODE_ALREADY_EXISTS -> Status.ALREADY_EXISTS;
            case ERROR_CODE_PRECONDITION_FAILED,
                    ERROR_CODE_NOT_EMPTY,
                    ERROR_CODE_UNSAFE,
                    ERROR_CODE_NOT_LEADER,
                    ERROR_CODE_READ_ONLY,
                    ERROR_CODE_MOUNTED_EXCLUSIVELY,
                    ERROR_CODE_KEY_UNAVAILABLE,
                    ERROR_CODE_LOCKED -> Status.FAILED_PRECONDITION;
            case ERROR_CODE_QUOTA_EXCEEDED, ERROR_CODE_DISK_FULL, ERROR_CODE_SLOW_DOWN -> Status.RESOURCE_EXHAUSTED;
            case ERROR_CODE_UNAVAILABLE -> Status.UNAVAILABLE;
            case ERROR_CODE_COMPACTED -> Status.OUT_OF_RANGE;
            case ERROR_CODE_CORRUPT -> Status.DATA_LOSS;
            default -> Status.INTERNAL;
        };
    }
}
