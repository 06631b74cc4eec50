package dev.flotilla.balancer.etcd;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.common.net.ReplyBudget;
import io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * The memory of a stream's unread messages. gRPC gives each receiver of an event its own copy, so a
 * stream that finds no memory pauses, and reads the event again later. Confined to the feed's loop.
 */
final class StreamMemory {
  /** Messages up to this size need no reservation, because flow control limits their number. */
  private static final int SMALL_BYTES = 16 << 10;

  /**
   * gRPC buffers 32 KiB for each stream without a reservation. A new stream gets only this size
   * divided by the number of streams, so that all buffers fit into the direct memory.
   */
  private static final int ALL_BUFFERS_BYTES = 4 << 20;

  private static final int MIN_BUFFER_BYTES = 1 << 10;

  /** Caps the reservation per message, because a larger one might never be granted. */
  private static final int MAX_RESERVED_BYTES = 4 << 20;

  private final ServerCallStreamObserver<?> client;
  private final TaskLoop loop;
  private final ReplyBudget.@Nullable Account account;
  private final Runnable resume;
  private final int smallBytes;
  private int unreadBytes;
  private boolean isExhausted;

  /**
   * Must be called from the service method.
   *
   * @param account null for the JSON gateway, whose receivers share their buffers
   * @param resume runs on the loop when the stream may be ready again
   */
  StreamMemory(
      OpenCalls calls, OpenCall<?> stream, ReplyBudget.@Nullable Account account, Runnable resume) {
    this.client = stream.client;
    this.loop = stream.loop;
    this.account = account;
    this.resume = resume;
    this.smallBytes =
        Math.clamp(ALL_BUFFERS_BYTES / (calls.count() + 1), MIN_BUFFER_BYTES, SMALL_BYTES);
    if (account != null && smallBytes < SMALL_BYTES) {
      client.setOnReadyThreshold(smallBytes);
    }
    if (account != null) {
      stream.call.permit().holdings().onClose(account::close);
    }
    client.setOnReadyHandler(() ->
        loop.execute(() -> {
          releaseSent();
          resume.run();
        }));
  }

  boolean isReady() {
    return client.isReady() && !isExhausted;
  }

  /** Sends messages of this size, or returns false and stops being ready for a moment. */
  boolean trySend(long bytes, Runnable send) {
    if (account != null && bytes > smallBytes) {
      int counted = (int) Math.min(bytes, MAX_RESERVED_BYTES);
      if (!account.tryReserve(counted)) {
        isExhausted = true;
        loop.retry(() -> {
          isExhausted = false;
          releaseSent();
          resume.run();
        });
        return false;
      }
      unreadBytes += counted;
    }
    send.run();
    releaseSent();
    return true;
  }

  private void releaseSent() {
    if (account != null && unreadBytes > 0 && client.isReady()) {
      account.release(unreadBytes);
      unreadBytes = 0;
    }
  }
}
