package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A minimal blocking Redis client for a port on this machine. Strings use ISO-8859-1, so each
 * character represents one byte.
 */
public final class RespConnection implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 10_000;

  private final Socket socket;
  private final InputStream in;

  public RespConnection(int port) throws IOException {
    this(port, Duration.ofMillis(TIMEOUT_MILLIS));
  }

  public RespConnection(int port, Duration replyTimeout) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(Math.toIntExact(replyTimeout.toMillis()));
    in = new BufferedInputStream(socket.getInputStream());
  }

  /**
   * Sends a command and returns the reply as text. An error begins with "-", and an array's items
   * are joined by spaces.
   */
  public String call(List<String> command) throws IOException {
    send(command);
    return readReply();
  }

  /** Sends a command like {@link #call}, but throws if the reply is an error. */
  public String callOrThrow(String... command) throws IOException {
    String reply = call(List.of(command));
    if (reply.startsWith("-")) {
      throw new IOException(command[0] + " was refused: " + reply);
    }
    return reply;
  }

  /** Sends a command without waiting for the reply. */
  public void send(List<String> command) throws IOException {
    sendAll(List.of(command));
  }

  /** Sends several commands in one write, without waiting for the replies. */
  public void sendAll(List<List<String>> commands) throws IOException {
    StringBuilder request = new StringBuilder();
    for (List<String> command : commands) {
      request.append('*').append(command.size()).append("\r\n");
      for (String argument : command) {
        request
            .append('$')
            .append(argument.length())
            .append("\r\n")
            .append(argument)
            .append("\r\n");
      }
    }
    socket.getOutputStream().write(request.toString().getBytes(ISO_8859_1));
  }

  /** Reads the next reply, in the format that {@link #call} returns. */
  public String readReply() throws IOException {
    String line = readLine();
    return switch (line.charAt(0)) {
      case '$' -> {
        int length = Integer.parseInt(line.substring(1));
        yield length < 0 ? "" : new String(in.readNBytes(length), ISO_8859_1) + readLine();
      }
      case '*' -> {
        List<String> items = new ArrayList<>();
        for (int left = Integer.parseInt(line.substring(1)); left > 0; left--) {
          items.add(readReply());
        }
        yield String.join(" ", items);
      }
      case '-' -> line;
      default -> line.substring(1);
    };
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the server closed the connection");
      }
      if (next != '\r') {
        line.append((char) next);
      }
    }
    return line.toString();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
