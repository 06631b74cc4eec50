package dev.flotilla.net;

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
 * Limits the memory for messages of which a part has arrived, of all calls together. When it is
 * full, the connection whose message began first is closed: it is the slowest, or its sender keeps
 * the rest back on purpose.
 *
 * <p>gRPC keeps the only request of a call until the sender half-closes, so it counts until then.
 */
final class PartialMessages extends ServerStreamTracer.Factory implements ServerInterceptor {
  private static final Logger log = LoggerFactory.getLogger(PartialMessages.class);

  /** Smaller messages cost no bookkeeping. Only the number of calls limits them: some 50,000. */
  private static final int SMALL_BYTES = 1 << 10;

  private static final Context.Key<Call> CALL = Context.key("flotilla-partial-message");

  private final long maxBytes;
  private final LongSupplier nanoTime;
  private final Consumer<Attributes> disconnect;
  private final AtomicLong heldBytes = new AtomicLong();
  private final AtomicLong disconnected = new AtomicLong();
  private final WarningLimit warnings;
  private final Set<Call> large = ConcurrentHashMap.newKeySet();

  /** One at a time, because its memory is free only when its connection has closed. */
  private final AtomicReference<@Nullable Call> ending = new AtomicReference<>();

  /**
   * @param disconnect closes the connection of a call with these attributes
   */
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
    return new Call();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Call counted = Objects.requireNonNull(CALL.get());
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onHalfClose() {
        counted.release();
        super.onHalfClose();
      }
    };
  }

  /** The transport calls it from one thread at a time. */
  private final class Call extends ServerStreamTracer {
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
        large.add(this);
        before = 0;
      }
      if (heldBytes.addAndGet(bytes - before) > maxBytes && ending.get() == null) {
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
        large.remove(this);
        heldBytes.addAndGet(-bytes);
      }
      bytes = 0;
      ending.compareAndSet(this, null);
    }
  }

  private void disconnectSlowest() {
    long now = nanoTime.getAsLong();
    large.stream()
        .filter(call -> call.connection != null)
        .max(Comparator.comparingLong(call -> now - call.sinceNanos))
        .filter(slowest -> ending.compareAndSet(null, slowest))
        .ifPresent(slowest -> {
          if (!large.contains(slowest)) {
            // Its message became complete just now. Nothing else would end the wait for it.
            ending.compareAndSet(slowest, null);
            return;
          }
          long count = disconnected.incrementAndGet();
          if (warnings.isDue()) {
            log.warn(
                "{} bytes of unfinished messages wait for their rest: disconnected the slowest"
                    + " sender, {} so far",
                heldBytes.get(),
                count);
          }
          disconnect.accept(slowest.connection);
        });
  }
}
