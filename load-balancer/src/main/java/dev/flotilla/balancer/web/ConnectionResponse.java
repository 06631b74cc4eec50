package dev.flotilla.balancer.web;

import dev.flotilla.balancer.http.WebResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.AbstractServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Adapts Spring's response API to the balancer's own {@link WebResponse}. */
final class ConnectionResponse extends AbstractServerHttpResponse {
  private final CompletableFuture<WebResponse> response;

  ConnectionResponse(CompletableFuture<WebResponse> response) {
    super(DefaultDataBufferFactory.sharedInstance);
    this.response = response;
  }

  static ConnectionResponse of(ServerWebExchange exchange) {
    return ServerHttpResponseDecorator.getNativeResponse(exchange.getResponse());
  }

  /** Sends a prebuilt response, ignoring any status and headers that were set on this object. */
  Mono<Void> send(WebResponse finished) {
    return Mono.fromRunnable(() -> response.complete(finished));
  }

  @Override
  protected Mono<Void> writeWithInternal(Publisher<? extends DataBuffer> body) {
    if (getHeaders().getContentLength() < 0) {
      return stream(Flux.from(body));
    }
    return DataBufferUtils.join(body)
        .flatMap(whole -> send(head().body(contentType(), ByteBuffer.wrap(bytes(whole)))));
  }

  @Override
  protected Mono<Void> writeAndFlushWithInternal(
      Publisher<? extends Publisher<? extends DataBuffer>> parts) {
    return stream(Flux.from(parts).concatMap(Flux::from));
  }

  /** Starts a streamed response. The client sees any later failure as a truncated response. */
  private Mono<Void> stream(Flux<? extends DataBuffer> body) {
    return send(head().stream(contentType(), out -> copy(body, out)));
  }

  /** Copies the body one buffer at a time, so that a slow client exerts backpressure. */
  private static void copy(Flux<? extends DataBuffer> body, OutputStream out) throws IOException {
    try (Stream<? extends DataBuffer> parts = body.toStream(1)) {
      for (Iterator<? extends DataBuffer> next = parts.iterator(); next.hasNext(); ) {
        out.write(bytes(next.next()));
        out.flush();
      }
    }
  }

  /** Sends a response without a body, unless one has been sent. */
  @Override
  public Mono<Void> setComplete() {
    return super.setComplete()
        .then(Mono.defer(() -> response.isDone() ? Mono.empty() : send(withoutBody())));
  }

  /** Returns a response that keeps any content type and length but has no body, as for HEAD. */
  private WebResponse withoutBody() {
    long length = getHeaders().getContentLength();
    return length > 0 ? head().sizeOnly(contentType(), (int) length) : head();
  }

  /** Omits Accept-Ranges, because {@link ConnectionRequest} ignores the Range header. */
  private WebResponse head() {
    HttpStatusCode status = getStatusCode();
    WebResponse head = new WebResponse(status == null ? 200 : status.value());
    getHeaders()
        .forEach((name, values) -> {
          if (!name.equalsIgnoreCase(HttpHeaders.CONTENT_TYPE)
              && !name.equalsIgnoreCase(HttpHeaders.CONTENT_LENGTH)
              && !name.equalsIgnoreCase(HttpHeaders.ACCEPT_RANGES)) {
            values.forEach(value -> head.header(name, value));
          }
        });
    getCookies()
        .values()
        .forEach(cookies ->
            cookies.forEach(cookie -> head.header(HttpHeaders.SET_COOKIE, cookie.toString())));
    return head;
  }

  private String contentType() {
    return Objects.requireNonNullElse(
        getHeaders().getFirst(HttpHeaders.CONTENT_TYPE), MediaType.APPLICATION_OCTET_STREAM_VALUE);
  }

  private static byte[] bytes(DataBuffer buffer) {
    byte[] bytes = new byte[buffer.readableByteCount()];
    buffer.read(bytes);
    return bytes;
  }

  // Status, headers and cookies are read by head(), when the response is sent.

  @Override
  protected void applyStatusCode() {}

  @Override
  protected void applyHeaders() {}

  @Override
  protected void applyCookies() {}

  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring's signature
  public <T> T getNativeResponse() {
    return (T) this;
  }
}
