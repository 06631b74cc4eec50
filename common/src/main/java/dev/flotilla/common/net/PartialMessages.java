package dev.flotilla.common.net;

import dev.flotilla.common.task.WarningLimit;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the total memory of partially received messages. At the limit, the connection with the
 * oldest partial message is closed: its sender is the slowest, or stalls on purpose.
 *
 * <p>gRPC buffers a unary request until the sender half-closes, so the request counts until then.
 */
final class PartialMessages extends ServerStreamTracer.Factory implements ServerInterceptor {
  private static final Logger log = LoggerFactory.getLogger(PartialMessages.class);

  /**
   * Messages up to this size are not tracked. The limits on connections and calls bound their
   * number to about 50,000.
   */
  private static final int SMALL_BYTES = 1 << 10;

  private static final Context.Key<CallTracer> CALL = Context.key("flotilla-partial-message");

  private final long maxBytes;
  private final LongSupplier nanoTime;
  private final Consumer<Attributes> disconnect;
  private final AtomicLong heldBytes = new AtomicLong();
  private final AtomicLong disconnected = new AtomicLong();
  private final WarningLimit warnings;
  private final Set<CallTracer> trackedCalls = ConcurrentHashMap.newKeySet();

  /**
   * The call whose connection is being closed, or null. Only one is closed at a time, because its
   * memory is freed only after the close.
   */
  private final AtomicReference<@Nullable CallTracer> disconnecting = new AtomicReference<>();

  /** {@code disconnect} closes the connection of the call with the given attributes. */
  PartialMessages(long maxBytes, LongSupplier nanoTime, Consumer<Attributes> disconnect) {
    this.maxBytes = maxBytes;
    this.nanoTime = nanoTime;
    this.disconnect = disconnect;
    this.warnings = new WarningLimit(nanoTime);
  }

  long heldBytes() {
    return heldBytes.get();
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new CallTracer();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    CallTracer tracer = Objects.requireNonNull(CALL.get());
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onHalfClose() {
        tracer.release();
        super.onHalfClose();
      }
    };
  }

  /** Tracks one call's buffered bytes. The transport invokes it from one thread at a time. */
  private final class CallTracer extends ServerStreamTracer {
    private volatile @Nullable Attributes connection;
    private volatile long sinceNanos;
    private long bytes;
    private boolean oneRequest;

    @Override
    public Context filterContext(Context context) {
      return context.withValue(CALL, this);
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      connection = call.getAttributes();
      oneRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
    }

    @Override
    public void inboundWireSize(long received) {
      long before = bytes;
      bytes += received;
      if (bytes <= SMALL_BYTES) {
        return;
      }
      if (before <= SMALL_BYTES) {
        sinceNanos = nanoTime.getAsLong();
        trackedCalls.add(this);
        before = 0;
      }
      if (heldBytes.addAndGet(bytes - before) > maxBytes && disconnecting.get() == null) {
        disconnectSlowest();
      }
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
      if (!oneRequest) {
        release();
      }
    }

    @Override
    public void streamClosed(Status status) {
      release();
    }

    private void release() {
      if (bytes > SMALL_BYTES) {
        trackedCalls.remove(this);
        heldBytes.addAndGet(-bytes);
      }
      bytes = 0;
      disconnecting.compareAndSet(this, null);
    }
  }

  private void disconnectSlowest() {
    long now = nanoTime.getAsLong();
    trackedCalls.stream()
        .filter(call -> call.connection != null)
        .max(Comparator.comparingLong(call -> now - call.sinceNanos))
        .filter(slowest -> disconnecting.compareAndSet(null, slowest))
        .ifPresent(slowest -> {
          if (!trackedCalls.contains(slowest)) {
            // The message just completed, so release() will not clear this field.
            disconnecting.compareAndSet(slowest, null);
            return;
          }
          long count = disconnected.incrementAndGet();
          if (warnings.isDue()) {
            log.warn(
                "{} bytes of partial messages are buffered: disconnected the slowest"
                    + " sender, {} so far",
                heldBytes.get(),
                count);
          }
          disconnect.accept(slowest.connection);
        });
  }
}
