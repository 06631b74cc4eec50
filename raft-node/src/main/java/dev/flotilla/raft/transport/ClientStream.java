package dev.flotilla.raft.transport;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.ReplyBudget;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.raft.ClientChannel;
import io.grpc.Status;
import io.grpc.stub.CallStreamObserver;
import io.netty.channel.EventLoop;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends replies to one client. Any thread may reply; the stream's event loop batches the replies
 * and sends them as fast as the client reads (hazard H54 in docs/internals/hazards.md). A reply
 * counts against the {@link ReplyBudget} until the operating system has taken it. gRPC gets one
 * batch at a time and signals readiness once that batch is fully written.
 */
final class ClientStream implements ClientChannel {
  private static final int MAX_BATCH_REPLIES = 1_024;

  /** Heap used by a reply besides its result. */
  private static final int REPLY_OVERHEAD_BYTES = 256;

  private final CallStreamObserver<ReplyBatch> out;
  private final EventLoop loop;
  private final ReplyBudget.Account account;
  private final ConcurrentLinkedQueue<Reply> waiting = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private volatile boolean ended;
  private volatile boolean finishing;

  /** Size of the batch passed to gRPC. Used by the event loop only. */
  private long sendingBytes;

  /** Creates the stream. The ready threshold of {@code out} must be one byte. */
  ClientStream(CallStreamObserver<ReplyBatch> out, EventLoop loop, ReplyBudget.Account account) {
    this.out = out;
    this.loop = loop;
    this.account = account;
  }

  @Override
  public boolean isClosed() {
    return ended;
  }

  @Override
  public long maxUnreadBytes() {
    return account.budgetBytes();
  }

  @Override
  public void reply(Reply reply) {
    if (!ended) {
      account.forceReserve(cost(reply));
      waiting.add(reply);
    }
  }

  /** Like {@link #reply}, but returns false instead of exceeding the budget. */
  @Override
  public boolean offer(Reply reply) {
    if (!ended) {
      if (!account.tryReserve(cost(reply))) {
        return false;
      }
      waiting.add(reply);
    }
    return true;
  }

  @Override
  public void flush() {
    if (!drainScheduled.get() && drainScheduled.compareAndSet(false, true)) {
      execute(this::drain);
    }
  }

  private void drain() {
    // Cleared first, so that a later reply wakes the loop again.
    drainScheduled.set(false);
    while (!ended && out.isReady()) {
      if (sendingBytes > 0) {
        account.release(sendingBytes);
        sendingBytes = 0;
      }
      if (!waiting.isEmpty()) {
        out.onNext(nextBatch());
      } else if (finishing) {
        ended = true;
        out.onCompleted();
      } else {
        return;
      }
    }
    if (ended) {
      waiting.clear();
    }
  }

  private ReplyBatch nextBatch() {
    ReplyBatch.Builder batch = ReplyBatch.newBuilder();
    long bytes = 0;
    while (batch.getRepliesCount() < MAX_BATCH_REPLIES) {
      Reply next = waiting.peek();
      if (next == null || (bytes > 0 && bytes + cost(next) > Network.BATCH_BYTES)) {
        break;
      }
      waiting.remove();
      bytes += cost(next);
      batch.addReplies(next);
    }
    sendingBytes = bytes;
    return batch.build();
  }

  private static int cost(Reply reply) {
    return REPLY_OVERHEAD_BYTES + reply.getResult().size();
  }

  /** Called when the call has closed and gRPC has freed its buffers. Drops unsent replies. */
  void onClosed() {
    ended = true;
    account.close();
    execute(waiting::clear);
  }

  /** Ends the stream with an error and drops pending replies. */
  void end(Status reason) {
    execute(() -> {
      if (!ended) {
        ended = true;
        out.onError(reason.asRuntimeException());
      }
      waiting.clear();
    });
  }

  void finish() {
    finishing = true;
    flush();
  }

  private void execute(Runnable action) {
    if (!Network.execute(loop, action)) {
      ended = true;
      waiting.clear();
    }
  }
}
