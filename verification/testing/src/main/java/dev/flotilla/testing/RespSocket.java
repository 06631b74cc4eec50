package dev.flotilla.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;

/** A minimal RESP client that returns replies in wire format, with a space for each CRLF. */
public final class RespSocket implements AutoCloseable {
  /** What {@link #read} returns once the server has closed the connection. */
  public static final String CLOSED = "(closed)";

  private static final int PATIENCE_MILLIS = 30_000;

  private final Socket socket;
  private final InputStream in;

  /** Connects a new socket to a port of loopback. */
  public RespSocket(Socket socket, int port) throws IOException {
    this(socket, new InetSocketAddress("127.0.0.1", port));
  }

  public RespSocket(Socket socket, InetSocketAddress address) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.setTcpNoDelay(true);
    socket.connect(address);
    this.in = new BufferedInputStream(socket.getInputStream());
  }

  public Socket socket() {
    return socket;
  }

  /** Encodes a command as a RESP array of bulk strings. */
  public static String command(String... words) {
    StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    return text.toString();
  }

  public RespSocket write(String bytes) throws IOException {
    socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    return this;
  }

  /** Sends a command with space-separated arguments and reads one reply. */
  public String call(String line) throws IOException {
    return write(command(line.split(" ", -1))).read();
  }

  /** The next reply, as in {@code *2 $1 a :7}. */
  public String read() throws IOException {
    try {
      return readReply();
    } catch (EOFException | SocketException e) {
      return CLOSED;
    }
  }

  /** All replies until the server closes the connection. */
  public List<String> readAll() throws IOException {
    List<String> replies = new ArrayList<>();
    for (String reply = read(); !reply.equals(CLOSED); reply = read()) {
      replies.add(reply);
    }
    return replies;
  }

  private String readReply() throws IOException {
    String line = readLine();
    char type = line.charAt(0);
    int size = "$=*%~>".indexOf(type) < 0 ? -1 : Integer.parseInt(line.substring(1));
    StringBuilder reply = new StringBuilder(line);
    if (size >= 0 && (type == '$' || type == '=')) {
      return line + " " + new String(in.readNBytes(size), ISO_8859_1) + readLine();
    }
    for (int i = type == '%' ? 2 * size : size; i > 0; i--) {
      reply.append(' ').append(readReply());
    }
    return reply.toString();
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException();
      }
      line.append((char) next);
    }
    return line.substring(0, line.length() - 1);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
