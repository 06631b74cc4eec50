package dev.flotilla.balancer.web;

import dev.flotilla.balancer.http.IncomingRequest;
import dev.flotilla.balancer.http.RequestPolicy;
import dev.flotilla.balancer.http.WebRequest;
import java.net.URI;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpCookie;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.server.reactive.AbstractServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.http.server.reactive.SslInfo;
import org.springframework.http.support.Netty4HeadersAdapter;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;

/**
 * Adapts a request of the balancer's own HTTP server to Spring. Cookies and certificates are not
 * exposed, because only admission control reads credentials.
 */
final class ConnectionRequest extends AbstractServerHttpRequest {
  private static final String URI_PUNCTUATION = "-._~!$&'()*+,;=:@/?";

  private final IncomingRequest incoming;
  private volatile byte[] body = {};

  ConnectionRequest(IncomingRequest incoming) {
    super(
        HttpMethod.valueOf(incoming.head().method().name()), uri(incoming), "", headers(incoming));
    this.incoming = incoming;
  }

  static ConnectionRequest of(ServerWebExchange exchange) {
    return ServerHttpRequestDecorator.getNativeRequest(exchange.getRequest());
  }

  private static HttpHeaders headers(IncomingRequest incoming) {
    // Ignores Range (RFC 9110, section 14.2), or Spring would serve partial static resources.
    incoming.head().headers().remove(HttpHeaders.RANGE);
    return new HttpHeaders(new Netty4HeadersAdapter(incoming.head().headers()));
  }

  private static URI uri(IncomingRequest incoming) {
    String path = incoming.path();
    String query = incoming.query();
    // A request target that is not an absolute path is rewritten so that it matches no route.
    String target = path.startsWith("/") ? path : "//" + path;
    return URI.create("http://balancer" + escaped(query == null ? target : target + "?" + query));
  }

  /** Percent-encodes what clients send unescaped but {@link URI} rejects, such as {@code |}. */
  private static String escaped(String target) {
    StringBuilder text = new StringBuilder(target.length());
    for (int i = 0; i < target.length(); i++) {
      char c = target.charAt(i);
      boolean plain =
          (c < 0x80 && Character.isLetterOrDigit(c))
              || URI_PUNCTUATION.indexOf(c) >= 0
              || (c == '%' && isHex(target, i + 1) && isHex(target, i + 2));
      if (plain) {
        text.append(c);
      } else {
        text.append('%').append(HexFormat.of().toHexDigits((byte) c));
      }
    }
    return text.toString();
  }

  private static boolean isHex(String text, int at) {
    return at < text.length() && HexFormat.isHexDigit(text.charAt(at));
  }

  /** Passes the request through admission control, and only then reads its body. */
  CompletableFuture<WebRequest> admit(RequestPolicy policy) {
    return incoming
        .admit(policy)
        .thenApply(request -> {
          body = request.body();
          return request;
        });
  }

  /** Returns the body, which is empty until the request has been admitted. */
  @Override
  public Flux<DataBuffer> getBody() {
    return Flux.defer(() -> Flux.just(DefaultDataBufferFactory.sharedInstance.wrap(body)));
  }

  @Override
  protected MultiValueMap<String, HttpCookie> initCookies() {
    return new LinkedMultiValueMap<>();
  }

  @Override
  protected @Nullable SslInfo initSslInfo() {
    return null;
  }

  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring's signature
  public <T> T getNativeRequest() {
    return (T) this;
  }
}
