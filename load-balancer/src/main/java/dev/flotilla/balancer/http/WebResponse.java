package dev.flotilla.balancer.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/** A mutable HTTP response, whose body is either a buffer or a stream. Not thread-safe. */
public final class WebResponse {
  public static final String JSON = "application/json";
  private static final String PROBLEM_JSON = "application/problem+json";
  private static final AsciiString GROUP = AsciiString.cached("X-Flotilla-Group");
  private static final AsciiString TERM = AsciiString.cached("X-Flotilla-Term");
  private static final AsciiString REVISION = AsciiString.cached("X-Flotilla-Revision");
  private static final AsciiString CONTENT_TYPE = AsciiString.cached("Content-Type");
  private static final AsciiString CONTENT_LENGTH = AsciiString.cached("Content-Length");
  private static final AsciiString DATE = AsciiString.cached("Date");
  private static final AsciiString CONNECTION = AsciiString.cached("Connection");

  /** The date format of RFC 9110, section 5.6.7. */
  private static final DateTimeFormatter HTTP_DATE =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** The cached value of the Date header, which changes once per second. */
  private static volatile CurrentDate date = new CurrentDate(0, AsciiString.EMPTY_STRING);

  private record CurrentDate(long second, AsciiString text) {}

  /**
   * Writes a body of unknown length, such as an endless stream. Runs on a virtual thread; writing
   * blocks while the HTTP client is slow to read.
   */
  public interface Stream {
    void writeTo(OutputStream out) throws IOException;
  }

  private record Header(String name, String value) {}

  final int status;
  private final List<Header> headers = new ArrayList<>(4);
  private ResponseMeta meta = ResponseMeta.NONE;
  private @Nullable String contentType;
  private @Nullable ByteBuffer body;
  @Nullable ChunkedBody chunks;

  /** The producer that fills {@link #chunks}, or null if the handler writes the chunks itself. */
  @Nullable Stream writer;

  /** In a response to HEAD, the size of the body that GET would return. */
  private int omittedBytes;

  public WebResponse(int status) {
    this.status = status;
  }

  public static WebResponse json(int status, ObjectNode body) {
    return json(status, ByteBuffer.wrap(JsonBody.bytes(body)));
  }

  /** Returns a response with already encoded JSON, for hot paths that avoid a JSON tree. */
  public static WebResponse json(int status, ByteBuffer body) {
    return new WebResponse(status).body(JSON, body);
  }

  public static WebResponse text(int status, String text) {
    return new WebResponse(status)
        .body("text/plain; charset=utf-8", StandardCharsets.UTF_8.encode(text));
  }

  /** The value of Content-Length. */
  int bodyBytes() {
    return body == null ? omittedBytes : body.remaining();
  }

  /** An RFC 9457 problem document. */
  public static WebResponse problem(HttpProblem problem) {
    return new WebResponse(problem.status())
        .body(PROBLEM_JSON, ByteBuffer.wrap(JsonBody.bytes(problem.document())))
        .remainingTtl(problem.remainingTtl())
        .errorHeaders(problem);
  }

  /** Adds the header with a key's remaining TTL, if there is one. */
  public WebResponse remainingTtl(OptionalLong millis) {
    return millis.isEmpty() ? this : header("X-Flotilla-Expires-In", millis.getAsLong() + "ms");
  }

  /** Adds the headers that every error has, whatever its body format. */
  public WebResponse errorHeaders(HttpProblem problem) {
    meta(problem.meta());
    if (problem.status() == 401) {
      header("WWW-Authenticate", "Bearer"); // Basic would open the browser's login dialog
    }
    return problem.status() == 429 || problem.status() == 503 ? header("Retry-After", "1") : this;
  }

  public WebResponse meta(ResponseMeta from) {
    meta = from;
    return this;
  }

  public WebResponse header(String name, String value) {
    headers.add(new Header(name, value));
    return this;
  }

  /** Prevents stale reads from HTTP caches, unless the route has set Cache-Control. */
  void forbidCaching() {
    for (Header header : headers) {
      if (header.name().equals("Cache-Control")) {
        return;
      }
    }
    header("Cache-Control", "no-store");
  }

  public WebResponse body(String type, ByteBuffer bytes) {
    contentType = type;
    body = bytes;
    return this;
  }

  /** Sets the content type and length without a body, for a response to HEAD. */
  public WebResponse sizeOnly(String type, int bytes) {
    contentType = type;
    omittedBytes = bytes;
    return this;
  }

  public WebResponse stream(String type, Stream from) {
    writer = from;
    return chunks(type, new ChunkedBody());
  }

  public WebResponse chunks(String type, ChunkedBody from) {
    contentType = type;
    chunks = from;
    return this;
  }

  /**
   * The message to write: all of the response, or only the head if its body is streamed.
   *
   * @param head whether the request was HEAD, whose response has the headers of GET and no body
   * @param close whether the connection ends after this response
   * @param http10 whether the request was HTTP/1.0, which has no chunks and closes by default
   */
  HttpResponse toNetty(boolean head, boolean close, boolean http10) {
    boolean streamed = chunks != null;
    HttpResponseStatus code = HttpResponseStatus.valueOf(status);
    ByteBuf content = body == null || head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body);
    HttpResponse response =
        streamed
            ? new DefaultHttpResponse(HttpVersion.HTTP_1_1, code)
            : new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, code, content);
    HttpHeaders to = response.headers();
    setHeaders(to);
    if (streamed && !http10) {
      to.set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
    } else if (!streamed && status != 204 && status != 304) {
      to.set(CONTENT_LENGTH, Integer.toString(bodyBytes()));
    }
    if (close != http10) {
      to.set(CONNECTION, close ? HttpHeaderValues.CLOSE : HttpHeaderValues.KEEP_ALIVE);
    }
    return response;
  }

  private void setHeaders(HttpHeaders to) {
    to.set(GROUP, meta.group())
        .set(TERM, Long.toString(meta.term()))
        .set(REVISION, Long.toString(meta.revision()));
    for (Header header : headers) {
      to.add(header.name(), header.value());
    }
    if (contentType != null) {
      to.set(CONTENT_TYPE, contentType);
    }
    to.set(DATE, now());
  }

  private static AsciiString now() {
    long second = System.currentTimeMillis() / 1_000;
    CurrentDate current = date;
    if (current.second != second) {
      current =
          new CurrentDate(second, new AsciiString(HTTP_DATE.format(Instant.ofEpochSecond(second))));
      date = current;
    }
    return current.text;
  }

  /**
   * The values of the {@code X-Flotilla-} headers, which identify the group that served the
   * request. Every response has these headers, so that a program can distinguish a balancer from
   * any other web server.
   *
   * @param group the group's name, or {@code none}
   * @param revision the key's revision, or 0 if it is absent or unknown
   */
  public record ResponseMeta(String group, long term, long revision) {
    public static final String NO_GROUP = "none";
    public static final ResponseMeta NONE = new ResponseMeta(NO_GROUP, 0, 0);
  }
}
