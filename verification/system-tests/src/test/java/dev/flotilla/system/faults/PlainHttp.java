package dev.flotilla.system.faults;

import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.1 client on one persistent connection that never retries. A library's automatic retries
 * would execute operations that are missing from the recorded history.
 */
public final class PlainHttp implements AutoCloseable {
  private static final int MAX_LINE_BYTES = 16 << 10;
  private static final int MAX_BODY_BYTES = 8 << 20;
  private static final int CONNECT_MILLIS = 2_000;

  private final InetSocketAddress server;
  private @Nullable Socket socket;
  private @Nullable InputStream in;

  /**
   * @param address host:port
   */
  public PlainHttp(String address) {
    int colon = address.lastIndexOf(':');
    server =
        new InetSocketAddress(
            address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
  }

  /**
   * @param headers by name in lower case
   */
  public record Answer(int status, Map<String, String> headers, String body) {
    public String header(String name) {
      return headers.getOrDefault(name, "");
    }
  }

  /**
   * Sends a request. Throws if the response is missing or incomplete, in which case the request may
   * have been executed.
   */
  public Answer send(
      String method, String path, Map<String, String> headers, byte[] body, int timeoutMillis)
      throws IOException {
    StringBuilder head = new StringBuilder(256);
    head.append(method).append(' ').append(path).append(" HTTP/1.1\r\nHost: flotilla\r\n");
    Map<String, String> all = new LinkedHashMap<>(headers);
    all.putAll(SuiteSecurity.headers());
    all.forEach((name, value) -> head.append(name).append(": ").append(value).append("\r\n"));
    head.append("Content-Length: ").append(body.length).append("\r\n\r\n");
    byte[] headBytes = head.toString().getBytes(StandardCharsets.ISO_8859_1);
    byte[] request = new byte[headBytes.length + body.length];
    System.arraycopy(headBytes, 0, request, 0, headBytes.length);
    System.arraycopy(body, 0, request, headBytes.length, body.length);
    try {
      InputStream answer = connected();
      socket.setSoTimeout(timeoutMillis);
      socket.getOutputStream().write(request);
      return read(answer);
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private InputStream connected() throws IOException {
    if (in == null) {
      socket = SuiteSecurity.socket(Party.USER);
      socket.setTcpNoDelay(true);
      socket.connect(server, CONNECT_MILLIS);
      in = new BufferedInputStream(socket.getInputStream());
    }
    return in;
  }

  private Answer read(InputStream answer) throws IOException {
    String status = line(answer);
    Map<String, String> headers = new HashMap<>();
    for (String line = line(answer); !line.isEmpty(); line = line(answer)) {
      int colon = line.indexOf(':');
      headers.put(
          line.substring(0, colon).toLowerCase(Locale.ROOT), line.substring(colon + 1).strip());
    }
    int code = Integer.parseInt(status.split(" ")[1]);
    int length = code == 204 ? 0 : Integer.parseInt(headers.getOrDefault("content-length", "-1"));
    if (length < 0 || length > MAX_BODY_BYTES) {
      throw new IOException("an answer without a usable length: " + status + " " + headers);
    }
    byte[] body = answer.readNBytes(length);
    if (body.length < length) {
      throw new EOFException("half an answer");
    }
    if ("close".equalsIgnoreCase(headers.get("connection"))) {
      close();
    }
    return new Answer(code, headers, new String(body, StandardCharsets.UTF_8));
  }

  private static String line(InputStream answer) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = answer.read(); c != '\n'; c = answer.read()) {
      if (c < 0 || line.length() > MAX_LINE_BYTES) {
        throw new EOFException("no answer");
      }
      if (c != '\r') {
        line.append((char) c);
      }
    }
    return line.toString();
  }

  @Override
  public void close() {
    if (socket != null) {
      try {
        socket.close();
      } catch (IOException e) {
        // The socket is discarded anyway.
      }
    }
    socket = null;
    in = null;
  }
}
