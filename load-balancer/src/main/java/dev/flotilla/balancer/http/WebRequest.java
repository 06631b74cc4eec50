package dev.flotilla.balancer.http;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.admission.LargeBody;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.routing.TraceParent;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.memory.Reserve;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.util.AsciiString;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated HTTP request. Memory is allocated as the body arrives, and handlers see the
 * request only once it is complete.
 */
public final class WebRequest {
  private static final String TIMEOUT = "X-Timeout";
  private static final AsciiString TRACE_PARENT = AsciiString.cached(TraceParent.PARENT_HEADER);

  /** The most that one read of the network adds to a body that waits for memory. */
  private static final int READ_BYTES = 64 << 10;

  private static final CompletableFuture<Boolean> NO_WAIT = CompletableFuture.completedFuture(true);

  private final HttpConnection connection;
  private final HttpRequest head;
  private final String path;
  private final @Nullable String query;
  private final int maxBodyBytes;
  private final int contentLength;
  private final RequestPolicy policy;
  private final Permit permit;
  private byte[] body = {};
  private int received;
  private @Nullable LargeBody largeBody;
  private int reservedBytes = AdmissionControl.SMALL_BYTES;
  private CompletableFuture<Boolean> memoryWait = NO_WAIT;
  private boolean hasWaited;
  private boolean isComplete;
  private long waitingSinceNanos;
  private long lastReceivedNanos;

  WebRequest(
      HttpConnection connection, IncomingRequest incoming, RequestPolicy policy, Permit permit) {
    this.connection = connection;
    this.head = incoming.head();
    this.path = incoming.path();
    this.query = incoming.query();
    this.maxBodyBytes = policy.maxBodyBytes();
    this.policy = policy;
    this.permit = permit;
    this.contentLength = (int) Math.min(HttpUtil.getContentLength(head, 0L), maxBodyBytes);
    CharSequence parent = head.headers().get(TRACE_PARENT);
    if (parent != null) {
      permit.setContext(TraceParent.of(parent, header(TraceParent.STATE_HEADER)));
    }
  }

  /** The path as sent, without the query; not percent-decoded. */
  public String path() {
    return path;
  }

  /** Returns the raw query without the question mark, or null if there is none. */
  public @Nullable String query() {
    return query;
  }

  /** Returns a header's value, or null. Repeated ones are joined with commas (RFC 9110, 5.3). */
  public @Nullable String header(String name) {
    HttpHeaders headers = head.headers();
    return headers.contains(name) ? String.join(", ", headers.getAll(name)) : null;
  }

  /**
   * Returns what the wait for memory has left of {@code X-Timeout}, or 0 without that header.
   *
   * @throws HttpProblem with status 400 if the header is invalid
   */
  public long timeoutNanos() {
    String timeout = header(TIMEOUT);
    if (timeout == null) {
      return 0;
    }
    long nanos = TimeUnit.MILLISECONDS.toNanos(RequestValues.timeoutMillis(TIMEOUT, timeout));
    long maxNanos = permit.admission().limits().maxTimeout().toNanos();
    return Math.max(1, Math.min(nanos, maxNanos) - permit.clientWait().memoryNanos());
  }

  /** Whether the request has {@code If-Match} or {@code If-None-Match}. */
  public boolean isConditional() {
    return head.headers().contains(HttpHeaderNames.IF_MATCH)
        || head.headers().contains(HttpHeaderNames.IF_NONE_MATCH);
  }

  /**
   * Rejects a conditional request with status 400. Writes that have no ETag to compare call this,
   * so that a precondition is never silently ignored.
   */
  public void requireUnconditional() {
    if (isConditional()) {
      throw HttpProblem.badRequest("If-Match and If-None-Match work only with /v1/kv/KEY");
    }
  }

  public byte[] body() {
    return body;
  }

  public Caller caller() {
    return permit.caller();
  }

  /** Returns the permit through which the handler runs its operations. */
  public Permit permit() {
    return permit;
  }

  /**
   * Waits for the memory of a response before any operation begins. The wait is taken from {@link
   * #timeoutNanos}. The future says whether the memory was reserved.
   */
  public CompletableFuture<Boolean> reserve(int bytes) {
    long timeoutNanos = timeoutNanos();
    return permit.clientWait().awaitMemory(permit.reserve(bytes), timeoutNanos, connection.loop());
  }

  /**
   * Registers an action that ends the request's work. It runs when the response has ended, or as
   * soon as the caller disconnects, which a half-close then counts as. Only a {@link Handler.Async}
   * may call this, before it returns.
   */
  public void onDisconnect(Runnable action) {
    permit.holdings().onClose(action);
    connection.watchForDisconnect();
  }

  void onClientLeft() {
    boolean awaitsMemory = !memoryWait.isDone();
    Presence how =
        Presence.afterClosing(
            isComplete || awaitsMemory ? connection.now() - waitingSinceNanos : 0);
    permit.clientWait().onClientLeft(how);
  }

  // ---- receiving ----

  /**
   * Counts a data operation as in flight, and validates the body's length and encoding.
   *
   * @throws HttpProblem if too many requests are in flight, or the headers are unacceptable
   */
  void admit() {
    if (policy.admitted()) {
      requireAdmitted(permit.tryStart(expectedBytes()));
    }
    if (maxBodyBytes == 0) {
      return;
    }
    if (HttpUtil.getContentLength(head, 0L) > maxBodyBytes) {
      throw tooLarge();
    }
    String encoding = head.headers().get(HttpHeaderNames.CONTENT_ENCODING);
    String transfer = head.headers().get(HttpHeaderNames.TRANSFER_ENCODING);
    if ((encoding != null && !HttpHeaderValues.IDENTITY.contentEqualsIgnoreCase(encoding))
        || (transfer != null && !HttpHeaderValues.CHUNKED.contentEqualsIgnoreCase(transfer))) {
      throw HttpProblem.refused(
          415, "UNSUPPORTED_MEDIA_TYPE", "compressed bodies are not accepted");
    }
  }

  private HttpProblem tooLarge() {
    return HttpProblem.tooLarge("the body has more than " + maxBodyBytes + " bytes");
  }

  /** Returns the length of the body, or its limit if it is chunked. */
  private int expectedBytes() {
    return contentLength == 0 && HttpUtil.isTransferEncodingChunked(head)
        ? maxBodyBytes
        : contentLength;
  }

  /**
   * Returns null if the next chunk may be {@linkplain #add added} now. A large body reserves its
   * announced length at once, or else what has arrived, and waits in its socket for that.
   *
   * @throws HttpProblem with status 429 if there is no memory even to wait
   */
  @Nullable CompletableFuture<?> awaitMemory(int chunkBytes) {
    int needed = received + chunkBytes;
    if (!memoryWait.getNow(false) || needed <= reservedBytes || needed > maxBodyBytes) {
      return null;
    }
    if (largeBody == null) {
      largeBody = new LargeBody(permit, policy.destination().apply(this), expectedBytes());
    }
    waitingSinceNanos = connection.now();
    reservedBytes = Math.max(needed, contentLength);
    long timeoutNanos = policy.memoryTimeoutNanos().applyAsLong(this);
    memoryWait = largeBody.reserve(reservedBytes, timeoutNanos, connection.loop());
    if (memoryWait.isDone()) {
      return null;
    }
    requireAdmitted(
        hasWaited || permit.tryHoldWaiting(Math.min(READ_BYTES, expectedBytes() - received)));
    hasWaited = true;
    return memoryWait;
  }

  long validTimeoutNanos() {
    try {
      return timeoutNanos();
    } catch (HttpProblem invalid) {
      return 0; // only a route that uses the header rejects it
    }
  }

  /**
   * Appends a copy of a chunk to the body. The network buffer is not retained, because it may be
   * much larger than the data that a slow sender has put into it.
   *
   * @throws HttpProblem with status 413 if the body is too large, or 429 if no memory is available
   */
  void add(ByteBuf chunk) {
    int count = chunk.readableBytes();
    if (count == 0 || maxBodyBytes == 0) {
      return; // routes without a body ignore one, as GET does
    }
    if (count > maxBodyBytes - received) {
      throw tooLarge();
    }
    int needed = received + count;
    if (!memoryWait.getNow(false)) {
      throw HttpProblem.overloaded("the requests in flight use all memory for requests");
    }
    if (needed > body.length) {
      body = Arrays.copyOf(body, Math.max(needed, Math.min(2 * needed, contentLength)));
    }
    chunk.readBytes(body, received, count);
    received = needed;
    lastReceivedNanos = largeBody == null ? 0 : connection.now();
  }

  /** Returns whether the sender has stalled, and keeps other requests from the reserve. */
  boolean stallsOthers() {
    return largeBody != null
        && connection.now() - lastReceivedNanos >= Reserve.MAX_IDLE_NANOS
        && largeBody.blocksOthers();
  }

  /**
   * Completes the body, and admits an operator's request. That happens only now, so that stalled
   * senders cannot exhaust the limit. A health probe needs no more memory than its connection.
   *
   * @throws HttpProblem with status 429 if too many are in flight
   */
  void complete() {
    isComplete = true;
    waitingSinceNanos = connection.now();
    if (!policy.admitted() && !CertificateCheck.PROBE_PATHS.contains(path)) {
      requireAdmitted(permit.tryStartQuery());
    }
    body = received == body.length ? body : Arrays.copyOf(body, received);
  }

  private static void requireAdmitted(boolean isAdmitted) {
    if (!isAdmitted) {
      throw HttpProblem.overloaded("too many requests are in flight");
    }
  }
}
