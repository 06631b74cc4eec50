package dev.flotilla.server.backup;

import dev.flotilla.raft.BackupRefusedException;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Completes unary gRPC calls from futures, with the status codes of {@code source.proto}. */
final class GrpcResponses {
  private GrpcResponses() {}

  static <T> void respond(StreamObserver<T> reply, Callable<CompletableFuture<T>> work) {
    respond(reply, start(work), () -> {});
  }

  /** Sends the future's result. {@code onEnd} runs when it is sent, or the call is cancelled. */
  static <T> void respond(StreamObserver<T> reply, CompletableFuture<T> result, Runnable onEnd) {
    // With a cancel handler set, gRPC drops a response to a cancelled call instead of throwing.
    ((ServerCallStreamObserver<T>) reply).setOnCancelHandler(onEnd);
    ((ServerCallStreamObserver<T>) reply).setOnCloseHandler(onEnd);
    var _ =
        result.whenComplete((value, failure) -> {
          if (failure == null) {
            reply.onNext(value);
            reply.onCompleted();
          } else {
            reply.onError(statusOf(failure).asRuntimeException());
          }
        });
  }

  /** Starts asynchronous work, and converts a thrown exception into a failed future. */
  static <T> CompletableFuture<T> start(Callable<CompletableFuture<T>> work) {
    try {
      return work.call();
    } catch (Exception e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  static Status statusOf(Throwable failure) {
    if (failure instanceof CompletionException && failure.getCause() != null) {
      return statusOf(failure.getCause());
    }
    return switch (failure) {
      case StatusRuntimeException statusException -> statusException.getStatus();
      case BackupRefusedException refused ->
          statusOf(refused.reason()).withDescription(refused.getMessage());
      case IllegalArgumentException invalid ->
          Status.INVALID_ARGUMENT.withDescription(invalid.getMessage());
      default -> Status.UNAVAILABLE.withDescription(failure.getMessage());
    };
  }

  private static Status statusOf(BackupRefusedException.Reason reason) {
    return switch (reason) {
      case UNAVAILABLE -> Status.UNAVAILABLE;
      case INVALID -> Status.INVALID_ARGUMENT;
      case COMPACTED -> Status.OUT_OF_RANGE;
      // The node no longer keeps the requested checkpoint.
      case RELEASED -> Status.NOT_FOUND;
    };
  }
}
