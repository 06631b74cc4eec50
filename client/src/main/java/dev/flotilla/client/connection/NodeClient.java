package dev.flotilla.client.connection;

import static dev.flotilla.client.connection.PendingRequest.notApplied;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.NodeConnections.NodeChannel;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.RequestBatch;
import io.grpc.Status;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client of one node. Requests of all threads share one gRPC stream, multiplexed by id and
 * batched without delay. Answers arrive in any order.
 *
 * <p>Every request is answered exactly once, with an outcome. If the node does not reply, the
 * outcome is:
 *
 * <ul>
 *   <li>no connection, or waiting for back-off after a failure: NOT_APPLIED, UNAVAILABLE;
 *   <li>stream broken after the request was sent: UNAVAILABLE; UNKNOWN for a command, NOT_APPLIED
 *       for a query, which has no effect;
 *   <li>deadline passed: TIMEOUT; UNKNOWN for a command that was sent, otherwise NOT_APPLIED.
 * </ul>
 *
 * <p>The queue of unsent requests is unbounded.
 *
 * <p>The client connects when there is a request to send. One event loop owns all state; submitting
 * threads only enqueue and wake it once per batch. Callbacks run on that loop, or on the submitting
 * thread when the request is refused immediately, and must not block.
 */
public final class NodeClient implements NodeChannel, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeClient.class);

  /**
   * The settings of a client.
   *
   * @param maxRequestBytes the size above which a request is rejected with TOO_LARGE
   * @param maxBackoffMillis the longest pause between two attempts to connect
   * @param maxUnanswered the maximum number of requests in flight; further ones are queued
   * @param idleMillis the idle time after which the connection closes, or 0 to keep it open
   * @param control whether to call the gRPC service {@code Control}, which only nodes may use,
   *     instead of {@code Client}
   * @param internal whether the client belongs to a balancer or a node rather than an application
   */
  public record Options(
      String clusterId,
      int maxRequestBytes,
      int maxBackoffMillis,
      int maxUnanswered,
      int idleMillis,
      boolean control,
      boolean internal) {

    public Options {
      if (maxBackoffMillis < 1 || maxUnanswered < 1 || idleMillis < 0) {
        throw new IllegalArgumentException("limits must be positive");
      }
      if (maxRequestBytes < 1
          || maxRequestBytes > Network.MAX_SERVER_INBOUND_BYTES - Network.BATCH_BYTES) {
        throw new IllegalArgumentException("maxRequestBytes does not fit into a message");
      }
    }

    /** Creates options for the gRPC service {@code Client}. */
    public Options(
        String clusterId,
        int maxRequestBytes,
        int maxBackoffMillis,
        int maxUnanswered,
        int idleMillis) {
      this(
          clusterId,
          maxRequestBytes,
          maxBackoffMillis,
          maxUnanswered,
          idleMillis,
          /* control= */ false,
          /* internal= */ false);
    }

    /** Returns the defaults, whose size limit fits the largest message of a two-phase commit. */
    public static Options of(String clusterId) {
      return new Options(clusterId, TxnLimits.MAX_STEP_BYTES, 200, Integer.MAX_VALUE, 0);
    }

    /** Returns options for a node that sends privileged commands, such as a move's steps. */
    public Options forControl() {
      return new Options(
          clusterId,
          maxRequestBytes,
          maxBackoffMillis,
          maxUnanswered,
          idleMillis,
          /* control= */ true,
          /* internal= */ true);
    }

    /** Returns options for a balancer or a node, which do not count as application traffic. */
    public Options forInternal() {
      return new Options(
          clusterId, maxRequestBytes, maxBackoffMillis, maxUnanswered, idleMillis, control, true);
    }

    /** Returns options for large responses. Few are in flight, to limit the node's memory use. */
    Options forLargeAnswers() {
      return new Options(
          clusterId,
          maxRequestBytes,
          maxBackoffMillis,
          MAX_LARGE_ANSWERS,
          LARGE_IDLE_MILLIS,
          control,
          internal);
    }
  }

  private static final int MAX_BATCH_REQUESTS = 1_024;
  private static final int MAX_LARGE_ANSWERS = 8;
  private static final int LARGE_IDLE_MILLIS = 30_000;
  private static final long FIRST_BACKOFF_NANOS = 10_000_000L;
  private static final long TICK_NANOS = 10_000_000L;
  private static final long MAX_TICK_NANOS = 500_000_000L;
  private static final int WHEEL_BUCKETS = 1_024;

  private final NodeAddress address;
  private final Options options;
  private final Network network;
  private final EventLoop loop;

  // Shared with submitting threads.
  private final ConcurrentLinkedQueue<PendingRequest> submitted = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private final AtomicInteger outstanding = new AtomicInteger();
  private volatile boolean closed;
  private volatile boolean connected;
  private final Pings pings = new Pings(System.nanoTime());
  private volatile boolean pingRequested;

  // Used by the event loop only.
  private final ArrayDeque<PendingRequest> unsent = new ArrayDeque<>();
  // Netty's LongObjectHashMap is unsuitable: with consecutive ids, each removal scans all entries.
  private final Map<Long, PendingRequest> sent = new HashMap<>();
  private final DeadlineWheel<PendingRequest> deadlines;
  private final Backoff backoff;
  private final ExchangeStream.Listener streamListener = new StreamListener();
  private @Nullable ExchangeStream stream;
  private boolean clusterIdSent;
  private boolean tickScheduled;
  private long lastIdAtTick;

  /** The next timeout check, if postponed because nothing has been sent since the last one. */
  private @Nullable Future<?> postponedTick;

  private boolean idleCheckScheduled;
  private long lastId;
  private long redialAtNanos;
  private String disconnectReason = "not connected yet";
  private ErrorCode disconnectCode = ErrorCode.ERROR_CODE_UNAVAILABLE;

  /** Creates a client for a node's gRPC {@code host:port}. Connects on first use. */
  public NodeClient(String address, Options options, Network network) {
    this.address = NodeAddress.parse(address);
    this.options = options;
    this.network = network;
    this.loop = network.nextLoop();
    this.backoff =
        new Backoff(
            Math.min(FIRST_BACKOFF_NANOS, options.maxBackoffMillis * 1_000_000L),
            options.maxBackoffMillis * 1_000_000L,
            RandomGenerator.getDefault());
    this.redialAtNanos = System.nanoTime();
    this.deadlines = new DeadlineWheel<>(WHEEL_BUCKETS, TICK_NANOS, redialAtNanos);
  }

  public String address() {
    return address.toString();
  }

  /** Returns whether the node has answered on the current stream. */
  public boolean isConnected() {
    return connected;
  }

  /**
   * Returns the round-trip time. If the node is in another data center, also triggers a ping when
   * one is due, which keeps the estimate current even without requests.
   */
  @Override
  public long roundTripNanos() {
    long nanos = pings.roundTripNanos();
    if (nanos >= RoundTrip.LOCAL_LIMIT_NANOS
        && connected
        && !pingRequested
        && pings.isDue(System.nanoTime())) {
      pingRequested = true;
      wake();
    }
    return nanos;
  }

  boolean isIdle() {
    return outstanding.get() == 0;
  }

  @Override
  public void command(
      int group,
      ByteString command,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    submit(group, command, null, 0, background, timeoutMillis, onReply);
  }

  /** Sends a command. The future completes on the event loop, never exceptionally. */
  public CompletableFuture<Reply> command(int group, ByteString command, int timeoutMillis) {
    CompletableFuture<Reply> future = new CompletableFuture<>();
    command(group, command, null, timeoutMillis, future::complete);
    return future;
  }

  /** Sends a query. A stale read waits until the replica has applied {@code minIndex}. */
  @Override
  public void query(
      int group,
      ByteString query,
      ReadConsistency consistency,
      long minIndex,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    submit(group, query, consistency, minIndex, background, timeoutMillis, onReply);
  }

  /** Sends a query. The future completes on the event loop, never exceptionally. */
  public CompletableFuture<Reply> query(
      int group, ByteString query, ReadConsistency consistency, int timeoutMillis) {
    CompletableFuture<Reply> future = new CompletableFuture<>();
    query(group, query, consistency, 0, null, timeoutMillis, future::complete);
    return future;
  }

  private void submit(
      int group,
      ByteString body,
      @Nullable ReadConsistency consistency,
      long minIndex,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    if (body.size() > options.maxRequestBytes) {
      String message = body.size() + " bytes, at most " + options.maxRequestBytes + " are taken";
      onReply.accept(notApplied(ErrorCode.ERROR_CODE_TOO_LARGE, message));
      return;
    }
    long deadline = System.nanoTime() + Math.max(1, timeoutMillis) * 1_000_000L;
    outstanding.incrementAndGet();
    submitted.add(
        new PendingRequest(group, body, consistency, minIndex, background, deadline, onReply));
    wake();
  }

  private void wake() {
    if (drainScheduled.get() || !drainScheduled.compareAndSet(false, true)) {
      return;
    }
    try {
      loop.execute(this::drain);
    } catch (RejectedExecutionException networkClosed) {
      closed = true;
      drainScheduled.set(false);
      for (PendingRequest r = submitted.poll(); r != null; r = submitted.poll()) {
        finish(r, notApplied(ErrorCode.ERROR_CODE_UNAVAILABLE, "this client is closed"));
      }
    }
  }

  // ---- event loop only ----

  private void drain() {
    // Cleared first: a request enqueued after this wakes the loop again.
    drainScheduled.set(false);
    for (PendingRequest r = submitted.poll(); r != null; r = submitted.poll()) {
      deadlines.add(r, r.deadlineNanos());
      unsent.add(r);
    }
    scheduleTick();
    sendQueued();
    if (pingRequested) {
      sendPing();
      pingRequested = false;
    }
  }

  private void sendPing() {
    long now = System.nanoTime();
    if (connected && stream != null && stream.isReady() && pings.isDue(now)) {
      pings.onSent(now);
      stream.send(RequestBatch.newBuilder().setPing(true).build());
    }
  }

  private void sendQueued() {
    if (closed) {
      failUnsent("this client is closed");
      return;
    }
    if (unsent.isEmpty()) {
      return;
    }
    if (stream == null && !dial()) {
      failUnsent("no connection to " + address + ": " + disconnectReason);
      return;
    }
    while (stream != null
        && stream.isReady()
        && !unsent.isEmpty()
        && sent.size() < options.maxUnanswered) {
      RequestBatch batch = nextBatch();
      if (batch.getRequestsCount() > 0) {
        clusterIdSent = true;
        stream.send(batch);
      }
    }
  }

  private boolean dial() {
    if (System.nanoTime() - redialAtNanos < 0) {
      return false;
    }
    clusterIdSent = false;
    pings.onReconnect();
    ExchangeStream dialed = new ExchangeStream(network, address, loop, streamListener);
    stream = dialed;
    dialed.start(options.control);
    return true;
  }

  private RequestBatch nextBatch() {
    RequestBatch.Builder batch = RequestBatch.newBuilder();
    if (!clusterIdSent) {
      batch.setClusterId(options.clusterId).setLevel(Levels.NEWEST).setInternal(options.internal);
    }
    long now = System.nanoTime();
    long bytes = 0;
    while (batch.getRequestsCount() < MAX_BATCH_REQUESTS && sent.size() < options.maxUnanswered) {
      PendingRequest next = unsent.peek();
      if (next == null || (bytes > 0 && bytes + next.costBytes() > Network.BATCH_BYTES)) {
        break;
      }
      unsent.remove();
      if (next.isCompleted()) {
        continue; // timed out in the queue
      }
      bytes += next.costBytes();
      batch.addRequests(next.toWire(++lastId, now));
      sent.put(lastId, next);
    }
    if (batch.getRequestsCount() > 0 && pings.isDue(now)) {
      pings.onSent(now);
      batch.setPing(true);
    }
    return batch.build();
  }

  private void failUnsent(String reason) {
    for (PendingRequest r = unsent.poll(); r != null; r = unsent.poll()) {
      if (!r.isCompleted()) {
        finish(r, r.noResponseReply(disconnectCode, reason));
      }
    }
  }

  private void finish(PendingRequest request, Reply reply) {
    deadlines.remove(request);
    outstanding.decrementAndGet();
    try {
      request.complete(reply);
    } catch (RuntimeException | Error e) {
      // Rethrowing could abort tick() before it schedules the next tick, and the remaining requests
      // would never time out.
      log.error("a caller's reply handler failed, node {}", address, e);
    }
  }

  private void scheduleTick() {
    if (postponedTick != null) {
      postponedTick.cancel(false);
      postponedTick = null;
    }
    if (!tickScheduled && deadlines.size() > 0) {
      tickScheduled = true;
      loop.schedule(this::tick, TICK_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  private void tick() {
    tickScheduled = false;
    postponedTick = null;
    deadlines.advance(System.nanoTime(), this::expire);
    // Drop timed-out requests here too, because nextBatch() does not run while the node is not
    // reading from the stream.
    while (!unsent.isEmpty() && unsent.getFirst().isCompleted()) {
      unsent.removeFirst();
    }
    if (!tickScheduled && lastId == lastIdAtTick && unsent.isEmpty() && deadlines.size() > 0) {
      long nanos = Math.min(deadlines.nanosToNext(System.nanoTime()), MAX_TICK_NANOS);
      postponedTick = loop.schedule(this::tick, nanos, TimeUnit.NANOSECONDS);
    } else {
      scheduleTick();
    }
    lastIdAtTick = lastId;
    if (!unsent.isEmpty()) {
      sendQueued();
    }
    closeWhenIdle();
  }

  /** Schedules a check that closes the stream unless there was a request since. */
  private void closeWhenIdle() {
    if (options.idleMillis == 0 || idleCheckScheduled || stream == null || !isIdle()) {
      return;
    }
    idleCheckScheduled = true;
    long lastIdWhenIdle = lastId;
    loop.schedule(
        () -> {
          idleCheckScheduled = false;
          if (stream != null && lastId == lastIdWhenIdle && isIdle()) {
            stream.abandon();
            stream = null;
            connected = false;
          } else {
            closeWhenIdle();
          }
        },
        options.idleMillis,
        TimeUnit.MILLISECONDS);
  }

  private void expire(PendingRequest request) {
    if (request.id() != 0) {
      sent.remove(request.id());
    }
    String message = "no answer from " + address + " in time";
    finish(request, request.noResponseReply(ErrorCode.ERROR_CODE_TIMEOUT, message));
  }

  private final class StreamListener implements ExchangeStream.Listener {
    @Override
    public void onReady() {
      sendQueued();
    }

    @Override
    public void onReplies(List<Reply> replies) {
      if (!connected) {
        connected = true;
        backoff.reset();
      }
      for (Reply reply : replies) {
        // The request is null if it has already timed out. The id 0 marks the reply to a ping.
        PendingRequest request = sent.remove(reply.getId());
        if (request != null) {
          finish(request, reply);
        } else if (reply.getId() == 0) {
          pings.onReply(System.nanoTime());
          // Ping again immediately until there are enough samples for a first round-trip estimate.
          if (pings.isWarmingUp()) {
            sendPing();
          }
        }
      }
      if (!unsent.isEmpty()) {
        sendQueued();
      }
      closeWhenIdle();
    }

    @Override
    public void onClosed(Status status) {
      boolean hadAnswered = connected;
      stream = null;
      connected = false;
      String reason =
          TlsFailures.describe(status.getCause())
              .orElse(Objects.requireNonNullElse(status.getDescription(), status.getCode().name()));
      if (!reason.equals(disconnectReason)) {
        log.info("stream to node {} ended: {} {}", address, status.getCode(), reason);
        disconnectReason = reason;
      }
      // A stream that worked is reopened immediately: usually the node's process has restarted.
      redialAtNanos = System.nanoTime() + (hadAnswered ? 0 : backoff.nextNanos());
      // The service ends a stream with FAILED_PRECONDITION only if it accepted no request from it.
      // The same holds for UNAUTHENTICATED, which a server outlasts: its secret may be on its way.
      boolean unauthenticated = status.getCode() == Status.Code.UNAUTHENTICATED;
      boolean refused = unauthenticated || status.getCode() == Status.Code.FAILED_PRECONDITION;
      disconnectCode =
          unauthenticated && !options.internal
              ? ErrorCode.ERROR_CODE_UNAUTHENTICATED
              : ErrorCode.ERROR_CODE_UNAVAILABLE;
      failSent(refused, reason);
      sendQueued();
    }
  }

  private void failSent(boolean refused, String reason) {
    // Cleared before the callbacks run, because a callback may submit new requests.
    List<PendingRequest> lost = new ArrayList<>(sent.values());
    sent.clear();
    String message = "the stream to " + address + " broke: " + reason;
    for (PendingRequest request : lost) {
      finish(
          request,
          refused
              ? notApplied(disconnectCode, message)
              : request.noResponseReply(ErrorCode.ERROR_CODE_UNAVAILABLE, message));
    }
  }

  /** Like {@link #close} but does not wait, for callers that must not block. */
  public void closeLater() {
    closed = true;
    try {
      loop.execute(this::closeOnLoop);
    } catch (RejectedExecutionException networkClosed) {
      log.debug("client of {} closed after its network", address);
    }
  }

  /** Answers all outstanding requests as if the stream had broken, and refuses new ones. */
  @Override
  public void close() {
    closed = true;
    CountDownLatch done = new CountDownLatch(1);
    try {
      loop.execute(() -> {
        closeOnLoop();
        done.countDown();
      });
      if (!loop.inEventLoop() && !done.await(1, TimeUnit.SECONDS)) {
        log.warn("the event loop of the client of {} did not close it in time", address);
      }
    } catch (RejectedExecutionException networkClosed) {
      log.debug("client of {} closed after its network", address);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void closeOnLoop() {
    ExchangeStream open = stream;
    stream = null;
    connected = false;
    if (open != null) {
      open.abandon();
    }
    failSent(/* refused= */ false, "this client was closed");
    drain();
  }
}
