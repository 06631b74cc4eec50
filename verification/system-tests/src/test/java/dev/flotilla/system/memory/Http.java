package dev.flotilla.system.memory;

import static dev.flotilla.system.memory.Values.base64;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.exchange.CallFormat;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import dev.flotilla.proto.exchange.v1.KeyRange;
import dev.flotilla.proto.exchange.v1.WatchKeys;
import dev.flotilla.testing.RespSocket;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Set;

/**
 * HTTP/1.1 on a plain socket. Unlike a client library, it lets a test stop at any byte and choose
 * how the connection ends.
 */
final class Http {
  private static final Set<String> REFUSALS = Set.of("408", "429", "503", "504");
  private static final int CHUNKED = -1;

  private final InputStream in;
  private int contentLength = CHUNKED;

  static String get(String path) {
    return "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
  }

  static String put(String key, String value) {
    return request("PUT /v1/kv/" + key, "application/octet-stream", value);
  }

  static String postJson(String path, String json) {
    return request("POST " + path, "application/json", json);
  }

  static String etcdPut(String key, String value) {
    return postJson(
        "/v3/kv/put", "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64(key), base64(value)));
  }

  static String etcdWatch(String key, int watches) {
    String create = "{\"create_request\":{\"key\":\"%s\"}}".formatted(base64(key));
    return postJson("/v3/watch", create.repeat(watches));
  }

  /** A request in the Java client's protocol. */
  static String exchange(Call.Builder call) {
    ByteString.Output body = ByteString.newOutput();
    try {
      ExchangeHeader.getDefaultInstance().writeDelimitedTo(body);
      call.setTimeoutMillis(5_000).build().writeDelimitedTo(body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return request(
        "POST " + CallFormat.PATH,
        CallFormat.CONTENT_TYPE,
        body.toByteString().toString(ISO_8859_1));
  }

  static String exchangeWatch(String key, String position) {
    KeyRange.Builder range =
        KeyRange.newBuilder()
            .setStart(ByteString.copyFromUtf8(key))
            .setEnd(ByteString.copyFromUtf8(key + "\0"));
    WatchKeys.Builder watch =
        WatchKeys.newBuilder().setRange(range).setPosition(position).setAwaitedPosition(position);
    return exchange(Call.newBuilder().setWatch(watch));
  }

  private static String request(String line, String type, String body) {
    return "%s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: %s\r\nContent-Length: %s\r\n\r\n%s"
        .formatted(line, type, body.length(), body);
  }

  /** Reads the head of the next response, which must report success. */
  Http(RespSocket connection) throws IOException {
    in = new BufferedInputStream(connection.socket().getInputStream());
    String status = line().split(" ", -1)[1];
    for (String header = line(); !header.isEmpty(); header = line()) {
      if (header.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
        contentLength = Integer.parseInt(header.substring(header.indexOf(':') + 1).strip());
      }
    }
    if (REFUSALS.contains(status)) {
      throw new Refused(status + " " + body());
    } else if (!status.startsWith("2")) {
      throw new AssertionError(status + " " + Values.abbreviate(body()));
    }
  }

  String body() throws IOException {
    return new String(stream().readAllBytes(), ISO_8859_1);
  }

  /** Returns the body without its chunked encoding. */
  InputStream stream() throws IOException {
    if (contentLength != CHUNKED) {
      return new ByteArrayInputStream(read(contentLength).getBytes(ISO_8859_1));
    }
    return new InputStream() {
      private InputStream chunk = InputStream.nullInputStream();

      @Override
      public int read() throws IOException {
        return current().read();
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        return length == 0 ? 0 : current().read(bytes, offset, length);
      }

      private InputStream current() throws IOException {
        if (chunk.available() == 0) {
          chunk = new ByteArrayInputStream(chunk().getBytes(ISO_8859_1));
        }
        return chunk;
      }
    };
  }

  /** Reads a stream until a value follows {@code before}, and checks that value. */
  void expectInStream(String before, String value) throws IOException {
    StringBuilder stream = new StringBuilder();
    int found = -1;
    while (found < 0 || stream.length() < found + before.length() + value.length()) {
      String chunk = chunk();
      if (chunk.isEmpty()) {
        throw new EOFException("the balancer ended the stream");
      }
      found = stream.append(chunk).indexOf(before);
    }
    int start = found + before.length();
    Values.assertIntact(stream.substring(start, start + value.length()), value);
  }

  private String chunk() throws IOException {
    String chunk = read(Integer.parseInt(line(), 16));
    assertThat(line()).as("the end of a chunk").isEmpty();
    return chunk;
  }

  private String read(int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException("the balancer closed the connection");
    }
    return new String(bytes, ISO_8859_1);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (String next = read(1); !next.equals("\n"); next = read(1)) {
      line.append(next);
    }
    return line.toString().strip();
  }
}
