package dev.flotilla.balancer.etcd.server;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An HTTP request whose response is read chunk by chunk, by the thread of the test. */
final class RawCall implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 20_000;

  private final Socket socket;
  private final InputStream in;
  private int status;
  private boolean chunked;
  private int length;
  private boolean ended;

  private RawCall(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream());
  }

  static RawCall post(int port, String path, String body) {
    return send(port, "POST", path, body);
  }

  static RawCall send(int port, String method, String path, String body) {
    int bytes = body.getBytes(StandardCharsets.UTF_8).length;
    String head = " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + bytes + "\r\n\r\n";
    return send(port, method + " " + path + head + body);
  }

  static RawCall send(int port, String text) {
    try {
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
      return new RawCall(socket);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits for the response's head. */
  int status() {
    if (status == 0) {
      status = Integer.parseInt(line().split(" ")[1]);
      for (String header = line(); !header.isEmpty(); header = line()) {
        String lower = header.toLowerCase(Locale.ROOT);
        chunked |= lower.equals("transfer-encoding: chunked");
        if (lower.startsWith("content-length: ")) {
          length = Integer.parseInt(lower.substring(16));
        }
      }
    }
    return status;
  }

  /** Waits for the next chunk, or for the whole body when it is not chunked; null at the end. */
  @Nullable String next() {
    status();
    try {
      int bytes = chunked ? Integer.parseInt(line(), 16) : length;
      length = 0;
      ended = !chunked || bytes == 0;
      String text = new String(in.readNBytes(bytes), StandardCharsets.UTF_8);
      if (chunked) {
        line();
      }
      return bytes == 0 ? null : text;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether there is something to read already. */
  boolean hasMore() {
    try {
      return in.available() > 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether data arrives or the response ends within the timeout. */
  boolean awaitMore(int millis) {
    if (ended) {
      return true;
    }
    try {
      socket.setSoTimeout(millis);
      in.mark(1);
      in.read(); // EOF also counts
      in.reset();
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      restoreTimeout();
    }
  }

  private void restoreTimeout() {
    try {
      socket.setSoTimeout(TIMEOUT_MILLIS);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether the server closes the connection, perhaps after more output. */
  boolean isClosedByServer() {
    try {
      in.skip(Long.MAX_VALUE);
      return in.read() < 0;
    } catch (IOException e) {
      return e.getMessage().contains("reset");
    }
  }

  private String line() {
    try {
      StringBuilder line = new StringBuilder();
      for (int next = in.read(); next != '\n'; next = in.read()) {
        if (next < 0) {
          throw new IOException("the server hung up after: " + line);
        }
        line.append((char) next);
      }
      return line.toString().stripTrailing();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
