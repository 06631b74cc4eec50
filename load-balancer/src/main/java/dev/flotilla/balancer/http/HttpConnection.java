package dev.flotilla.balancer.http;

import static dev.flotilla.balancer.http.ClientTimeouts.GRACE_NANOS;
import static dev.flotilla.balancer.http.ClientTimeouts.IDLE_NANOS;
import static dev.flotilla.balancer.http.ClientTimeouts.NANOS_PER_BYTE;

import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.common.net.Network;
import dev.flotilla.memory.Holdings;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.EventExecutor;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one HTTP/1.1 connection, one request at a time. A request goes to a route's handler or to
 * the {@link WebApplication}. Everything except blocking handlers runs on the event loop.
 */
final class HttpConnection extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(HttpConnection.class);

  /** So much of a refused request is read, so that the sender sees the response, not a reset. */
  private static final int MAX_DISCARDED_BYTES = 16 << 20;

  private enum State {
    /** Waits for a request. */
    IDLE,
    RECEIVING,
    /** Waits for the handler or the application, which enforce their own timeouts. */
    HANDLING,
    WRITING,
    /** Reads the rest of a refused request. */
    DISCARDING
  }

  private final HttpConnections port;
  private final RequestAuthenticator authenticator;
  private final Channel channel;
  private final Holdings holdings = new Holdings();
  final HttpMemory memory;

  private State state = State.IDLE;
  private long deadlineNanos;
  private Route route;
  private @Nullable WebRequest request;

  /** The future on which the application awaits the fully received request, or null. */
  private @Nullable CompletableFuture<WebRequest> applicationRequest;

  /** The body of the response that is being streamed, or null. */
  private @Nullable ChunkedBody streamed;

  /** Whether the request ends as soon as its caller disconnects. */
  private boolean endsOnDisconnect;

  /** The threads that write a body. One uses its request until it notices a disconnect. */
  private int writers;

  private @Nullable Future<?> nextCheck;

  private boolean isHead;
  private boolean http10;
  private boolean keepAlive;

  /** Whether the current request has been read to its end. */
  private boolean fullyReceived;

  private int discardedBytes;

  /** Decoded messages of at most one network read, as the next starts only when this is empty. */
  private final Queue<Object> messages = new ArrayDeque<>(4);

  /** Whether the connection is ready to process the next message. */
  private boolean reading;

  private boolean delivering;

  private boolean inputEnded;

  HttpConnection(HttpConnections port, RequestAuthenticator authenticator, Channel channel) {
    this.port = port;
    this.authenticator = authenticator;
    this.route = port.routes.unknown();
    this.channel = channel;
    this.memory = new HttpMemory(port.admission, holdings, channel);
    holdings.onClose(authenticator::close);
    holdings.onClose(this::abandonRequest);
    channel.closeFuture().addListener(_ -> channel.eventLoop().execute(holdings::close));
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    begin();
  }

  /** Waits for the first request. Called on the event loop when the connection is open. */
  void begin() {
    deadlineNanos = now() + GRACE_NANOS;
    scheduleCheck(GRACE_NANOS);
    read();
  }

  // ---- receiving ----

  /** Requests one message. */
  private void read() {
    reading = true;
    deliver();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    messages.add(memory.forQueue(message));
    deliver();
  }

  /** Processes queued messages on demand. The loop avoids recursion through {@link #read}. */
  private void deliver() {
    if (delivering) {
      return;
    }
    delivering = true;
    try {
      for (Object next = messages.peek(); reading && next != null; next = messages.peek()) {
        reading = false;
        messages.remove();
        receive(next);
      }
    } finally {
      delivering = false;
    }
    if (reading && inputEnded) {
      endOfInput();
    } else if (reading) {
      channel.read();
    }
  }

  private void receive(Object message) {
    try {
      switch (state) {
        case IDLE -> receiveHead((HttpObject) message);
        case RECEIVING -> receiveBody((HttpContent) message);
        case DISCARDING -> discard((HttpContent) message);
        case HANDLING, WRITING ->
            throw new IllegalStateException("a message that was not requested");
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void receiveHead(HttpObject message) {
    if (!(message instanceof HttpRequest next)) {
      read(); // the empty end of a request that was refused as malformed
      return;
    }
    state = State.RECEIVING;
    memory.onHead(next);
    fullyReceived = false;
    deadlineNanos = now() + GRACE_NANOS;
    isHead = next.method().equals(HttpMethod.HEAD);
    http10 = next.protocolVersion().equals(HttpVersion.HTTP_1_0);
    keepAlive = HttpUtil.isKeepAlive(next);
    route = port.routes.unknown();
    IncomingRequest incoming;
    try {
      RequestSyntax.checkDecoded(next.decoderResult());
      String uri = RequestSyntax.originForm(next.uri());
      int queryStart = uri.indexOf('?');
      String path = queryStart < 0 ? uri : uri.substring(0, queryStart);
      String query = queryStart < 0 ? null : uri.substring(queryStart + 1);
      route = port.routes.find(next.method().name(), path);
      port.hostAndOriginCheck.check(next);
      // Without token authentication, a TLS port requires a client certificate.
      CertificateCheck.check(channel, path, port.admission.access().rules().isAuthDisabled());
      if (next.headers().contains(HttpHeaderNames.EXPECT)
          && !HttpUtil.is100ContinueExpected(next)) {
        throw HttpProblem.refused(417, "BAD_REQUEST", "only 100-continue can be expected");
      }
      incoming = new IncomingRequest(this, next, path, query);
    } catch (HttpProblem e) {
      refuse(e);
      return;
    }
    WebApplication application = port.application;
    if (application != null && application.serves(incoming.path())) {
      state = State.HANDLING;
      respondWith(() -> application.handle(incoming));
    } else {
      admit(incoming, route);
    }
  }

  /** Checks the caller's privilege, applies admission control, and starts reading the body. */
  private void admit(IncomingRequest incoming, RequestPolicy policy) {
    CompletableFuture<Void> jwtKeys =
        authenticator.awaitJwtKeys(incoming.head().headers(), policy.level());
    if (jwtKeys == null) {
      admitNow(incoming, policy);
    } else {
      state = State.HANDLING;
      var _ = jwtKeys.thenRunAsync(() -> admitNow(incoming, policy), this::onLoop);
    }
  }

  private void admitNow(IncomingRequest incoming, RequestPolicy policy) {
    if (!channel.isActive()) {
      return; // the client disconnected while the JWT keys were being fetched
    }
    state = State.RECEIVING;
    deadlineNanos = now() + GRACE_NANOS;
    try {
      Caller caller =
          authenticator.authenticate(incoming.head().headers(), policy.level(), incoming.path());
      // The request is stored first, so that its permit is released if admit() throws.
      request = new WebRequest(this, incoming, policy, port.admission.newUncountedPermit(caller));
      request.admit();
    } catch (HttpProblem e) {
      refuse(e);
      return;
    }
    if (HttpUtil.is100ContinueExpected(incoming.head())) {
      channel.writeAndFlush(
          new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
    read();
  }

  CompletableFuture<WebRequest> admitForApplication(
      IncomingRequest incoming, RequestPolicy policy) {
    CompletableFuture<WebRequest> complete = new CompletableFuture<>();
    onLoop(() -> {
      applicationRequest = complete;
      admit(incoming, policy);
    });
    return complete;
  }

  private void receiveBody(HttpContent part) {
    WebRequest incoming = request;
    if (incoming == null) {
      throw new IllegalStateException("a body without a request");
    }
    try {
      RequestSyntax.checkDecoded(part.decoderResult());
      CompletableFuture<?> reserved = incoming.awaitMemory(part.content().readableBytes());
      if (reserved != null) {
        state = State.HANDLING;
        HttpContent copy = memory.copyWaiting(part);
        for (int left = messages.size(); left > 0; left--) {
          messages.add(memory.forQueue(messages.remove()));
        }
        var _ = reserved.thenRunAsync(() -> resumeBody(copy), this::onLoop);
        return;
      }
      deadlineNanos += part.content().readableBytes() * NANOS_PER_BYTE;
      incoming.add(part.content());
      if (part instanceof LastHttpContent) {
        fullyReceived = true;
        incoming.complete();
      }
    } catch (HttpProblem e) {
      refuse(e);
      return;
    }
    if (fullyReceived) {
      state = State.HANDLING;
      handle(incoming);
    } else {
      read();
    }
  }

  private void resumeBody(HttpContent part) {
    memory.onWaitEnded();
    state = State.RECEIVING;
    deadlineNanos = now() + GRACE_NANOS;
    if (channel.isActive()) {
      receiveBody(part);
    } else {
      releaseRequest();
    }
  }

  private void discard(HttpContent part) {
    discardedBytes += part.content().readableBytes();
    if (part instanceof LastHttpContent || discardedBytes > MAX_DISCARDED_BYTES) {
      channel.close();
    } else {
      read();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && request != null) {
      request.onClientLeft();
    }
    if (event instanceof ChannelInputShutdownEvent && endsOnDisconnect) {
      channel.close();
    } else if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true;
      deliver();
    }
  }

  /** Handles a half-close, after which the client may still read a response. */
  private void endOfInput() {
    reading = false;
    if (state == State.RECEIVING) {
      refuse(HttpProblem.badRequest("the request ended before its announced length"));
    } else {
      channel.close();
    }
  }

  // ---- handling ----

  /** Keeps reading, as only a read detects a disconnect. */
  void watchForDisconnect() {
    endsOnDisconnect = true;
    channel.read();
  }

  private void handle(WebRequest complete) {
    CompletableFuture<WebRequest> waiting = applicationRequest;
    if (waiting != null) {
      applicationRequest = null;
      waiting.complete(complete);
      return;
    }
    switch (route.handler()) {
      case Handler.Async async -> respondWith(() -> async.handle(complete));
      case Handler.Blocking blocking ->
          runBlocking(() -> {
            try {
              WebResponse response = blocking.handle(complete);
              onLoop(() -> respond(response));
            } catch (RuntimeException e) {
              onLoop(() -> onHandled(null, e));
            }
          });
    }
  }

  private void respondWith(Supplier<CompletableFuture<WebResponse>> handler) {
    try {
      handler.get().whenComplete((response, failure) -> onLoop(() -> onHandled(response, failure)));
    } catch (RuntimeException e) {
      onHandled(null, e);
    }
  }

  private void onHandled(@Nullable WebResponse response, @Nullable Throwable failure) {
    if (response != null) {
      respond(response);
    } else {
      refuse(HttpProblem.of(failure));
    }
  }

  void onLoop(Runnable action) {
    if (!Network.execute(channel.eventLoop(), action)) {
      log.debug("a response came after the network was closed");
    }
  }

  private void runBlocking(Runnable action) {
    try {
      port.blockingExecutor.execute(action);
    } catch (RejectedExecutionException e) {
      log.debug("a request came after the server was closed", e);
      channel.close();
    }
  }

  // ---- responding ----

  private void refuse(HttpProblem problem) {
    CompletableFuture<WebRequest> waiting = applicationRequest;
    if (waiting == null) {
      respond(route.errors().apply(problem));
    } else {
      applicationRequest = null;
      state = State.HANDLING;
      waiting.completeExceptionally(problem); // the application responds
    }
  }

  private void respond(WebResponse response) {
    state = State.WRITING;
    deadlineNanos = now() + GRACE_NANOS;
    port.countIfRefusal(response.status);
    if (isHead || route.method().equals("GET")) {
      response.forbidCaching();
    }
    boolean last = !fullyReceived || !keepAlive || port.isClosing();
    ChunkedBody chunks = response.chunks;
    if (chunks == null) {
      HttpResponse full = response.toNetty(isHead, last, http10);
      deadlineNanos += response.bodyBytes() * NANOS_PER_BYTE;
      channel.writeAndFlush(full).addListener(sent -> onSent(sent.isSuccess(), last));
      return;
    }
    boolean closes = last || http10;
    ChannelFuture headers =
        channel.writeAndFlush(response.toNetty(isHead, closes || isHead, http10));
    if (isHead) {
      headers.addListener(_ -> onSent(false, true));
      return;
    }
    streamed = chunks;
    ChannelHandlerContext codec = channel.pipeline().context(HttpServerCodec.class);
    if (codec == null || !channel.isActive()) {
      onSent(false, true);
      return;
    }
    if (response.writer != null) {
      write(response.writer, chunks);
    }
    chunks.open(new ChunkedBody.Sink(codec, !http10, memory, ok -> onBodyEnded(ok, closes)));
  }

  private void write(WebResponse.Stream writer, ChunkedBody body) {
    writers++;
    OutputStream out =
        new BufferedOutputStream(new ResponseStream(body), ResponseStream.CHUNK_BYTES);
    runBlocking(() -> {
      try {
        writer.writeTo(out);
        out.flush();
        body.end();
      } catch (IOException e) {
        log.debug("the caller disconnected before its response was written", e);
        channel.close();
      } catch (RuntimeException e) {
        // The caller sees a truncated response.
        log.error("a response failed after its headers were sent", e);
        channel.close();
      }
      onLoop(this::onWriterEnded);
    });
  }

  private void onWriterEnded() {
    if (--writers == 0 && !channel.isActive() && state != State.HANDLING) {
      releaseRequest();
    }
  }

  private void onBodyEnded(boolean success, boolean last) {
    if (success) {
      onSent(true, last);
    } else {
      channel.close();
    }
  }

  private void onSent(boolean success, boolean last) {
    streamed = null;
    endsOnDisconnect = false;
    if (fullyReceived) {
      memory.onRequestEnded(); // otherwise the discarded rest would count as the next head
    }
    releaseRequest();
    if (!success) {
      channel.close();
    } else if (!fullyReceived && !inputEnded) {
      state = State.DISCARDING;
      deadlineNanos = now() + GRACE_NANOS;
      if (channel instanceof DuplexChannel duplex) {
        duplex.shutdownOutput(); // signals immediately that this was the last response
      }
      read();
    } else if (last || port.isClosing()) {
      channel.close();
    } else {
      state = State.IDLE;
      deadlineNanos = now() + IDLE_NANOS;
      read();
    }
  }

  private void releaseRequest() {
    WebRequest done = request;
    request = null;
    if (done != null) {
      done.permit().close();
    }
  }

  // ---- timeouts and closing ----

  EventExecutor loop() {
    return channel.eventLoop();
  }

  long now() {
    return loop().ticker().nanoTime();
  }

  private void scheduleCheck(long delayNanos) {
    nextCheck = channel.eventLoop().schedule(this::checkDeadline, delayNanos, TimeUnit.NANOSECONDS);
  }

  private void checkDeadline() {
    if (!channel.isActive()) {
      return;
    }
    long remainingNanos =
        streamed == null
            ? deadlineNanos - now()
            : ClientTimeouts.remainingNanos(streamed, port.admission.memory(), now());
    boolean stallsOthers = state == State.RECEIVING && request != null && request.stallsOthers();
    if (state == State.HANDLING) {
      scheduleCheck(GRACE_NANOS);
    } else if (remainingNanos > 0 && !stallsOthers) {
      scheduleCheck(Math.min(remainingNanos, GRACE_NANOS));
    } else if (state == State.RECEIVING) {
      refuse(HttpProblem.refused(408, "TIMEOUT", "the request arrived too slowly"));
      scheduleCheck(GRACE_NANOS);
    } else {
      channel.close();
    }
  }

  /** Closes the connection now if it is idle, otherwise after the response. */
  void closeWhenIdle() {
    onLoop(() -> {
      if (state == State.IDLE) {
        channel.close();
      }
    });
  }

  /** Ends the request of a closed connection, unless work still uses it. That work then ends it. */
  private void abandonRequest() {
    if (nextCheck != null) {
      nextCheck.cancel(false); // it would keep the connection in memory
    }
    messages.forEach(ReferenceCountUtil::release);
    messages.clear();
    if (request != null) {
      request.onClientLeft();
    }
    if (streamed != null) {
      streamed.close();
    }
    if (endsOnDisconnect || (state != State.HANDLING && writers == 0)) {
      releaseRequest();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof DecoderException) {
      log.debug("a connection broke", cause);
    } else {
      log.error("a connection failed unexpectedly", cause);
    }
    channel.close();
  }
}
