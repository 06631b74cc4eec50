package dev.flotilla.launcher.migration;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.text.OneLine;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * One connection that speaks RESP2. Whatever the server holds, its replies take bounded memory. An
 * {@link IOException} means that a new connection may succeed.
 */
final class RedisLink implements AutoCloseable {
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  /** Stands for a reply that found no room. A smaller page may fit. */
  static final Reply NO_ROOM = Reply.error("ERR the reply is too large");

  private static final long PIPELINE_BYTES = 16 << 20;
  private static final int ITEM_BYTES = 64;
  private static final int MAX_LINE_BYTES = 64 << 10;
  private static final int MAX_DEPTH = 8;
  private static final Set<String> TEMPORARY =
      Set.of("TRYAGAIN", "TIMEOUT", "LOADING", "BUSY", "MASTERDOWN", "CLUSTERDOWN");
  private static final Set<String> FATAL = Set.of("NOAUTH", "OOM", "MOVED", "ASK", "DENIED");

  private final RedisAddress address;
  private final Socket socket;
  private final InputStream in;
  private final OutputStream out;
  private final int maxStringBytes;
  private long room;

  /**
   * @param tls for a rediss URL; null = the system's authorities are trusted
   * @param maxStringBytes a longer string is cut after one more byte, so it is still too long
   */
  RedisLink(RedisAddress address, @Nullable SSLContext tls, int maxStringBytes) throws IOException {
    this.address = address;
    this.maxStringBytes = maxStringBytes;
    Socket plain = new Socket();
    try {
      int millis = (int) CALL_TIMEOUT.toMillis();
      plain.connect(new InetSocketAddress(address.host(), address.port()), millis);
      plain.setSoTimeout(millis);
      plain.setTcpNoDelay(true);
      socket = address.tls() ? secure(plain, address, tls) : plain;
      in = new BufferedInputStream(socket.getInputStream());
      out = new BufferedOutputStream(socket.getOutputStream());
    } catch (IOException e) {
      plain.close();
      throw broken(address, e);
    }
  }

  private static Socket secure(Socket plain, RedisAddress address, @Nullable SSLContext tls)
      throws IOException {
    SSLSocketFactory factory =
        tls == null ? (SSLSocketFactory) SSLSocketFactory.getDefault() : tls.getSocketFactory();
    SSLSocket secure =
        (SSLSocket) factory.createSocket(plain, address.host(), address.port(), true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secure.setSSLParameters(parameters);
    secure.startHandshake();
    return secure;
  }

  /** A command of byte strings, and of anything else as its text. */
  static List<ByteString> command(Object... words) {
    List<ByteString> command = new ArrayList<>(words.length);
    for (Object word : words) {
      command.add(word instanceof ByteString raw ? raw : ByteString.copyFromUtf8(word.toString()));
    }
    return command;
  }

  void logIn() throws IOException, CopyException {
    String password = address.password();
    if (password == null) {
      return;
    }
    send(
        List.of(
            address.user().isEmpty()
                ? command("AUTH", password)
                : command("AUTH", address.user(), password)));
    // Only the code is shown, because a server that lacks AUTH quotes its arguments.
    if (receive() instanceof Reply.Failure failure) {
      String refusal = "%s refused the login (%s)".formatted(address, code(failure));
      if (TEMPORARY.contains(code(failure))) {
        throw new IOException(refusal);
      }
      throw new CopyException(refusal);
    }
  }

  /** The replies. An error among them concerns only its command. */
  List<Reply> pipeline(List<List<ByteString>> commands) throws IOException, CopyException {
    send(commands);
    room = PIPELINE_BYTES;
    List<Reply> replies = new ArrayList<>(commands.size());
    while (replies.size() < commands.size()) {
      replies.add(next());
    }
    for (Reply reply : replies) {
      if (reply instanceof Reply.Failure failure && TEMPORARY.contains(code(failure))) {
        throw new IOException(address + " answered " + RedisReplies.text(failure));
      }
      if (reply instanceof Reply.Failure failure && FATAL.contains(code(failure))) {
        throw new CopyException(address + " answered " + RedisReplies.text(failure));
      }
    }
    return replies;
  }

  /** The replies to one command for each key. */
  List<Reply> each(String name, List<ByteString> keys) throws IOException, CopyException {
    return pipeline(keys.stream().map(key -> command(name, key)).toList());
  }

  /** The reply to a command that the server may refuse. */
  Reply ask(Object... words) throws IOException, CopyException {
    return pipeline(List.of(command(words))).getFirst();
  }

  /** The reply to a command without which the copy cannot go on. */
  Reply call(Object... words) throws IOException, CopyException {
    Reply reply = ask(words);
    if (reply instanceof Reply.Failure) {
      throw new CopyException(
          "%s refused %s: %s".formatted(address, words[0], RedisReplies.text(reply)));
    }
    return reply;
  }

  void send(List<List<ByteString>> commands) throws IOException {
    try {
      for (List<ByteString> command : commands) {
        out.write(("*" + command.size() + "\r\n").getBytes(US_ASCII));
        for (ByteString word : command) {
          out.write(("$" + word.size() + "\r\n").getBytes(US_ASCII));
          word.writeTo(out);
          out.write('\r');
          out.write('\n');
        }
      }
      out.flush();
    } catch (IOException e) {
      throw broken(address, e);
    }
  }

  @Override
  public String toString() {
    return address.toString();
  }

  /** A subscriber may hear nothing for any time. */
  void waitWithoutTimeout() throws IOException {
    socket.setSoTimeout(0);
  }

  Reply receive() throws IOException {
    room = PIPELINE_BYTES;
    return next();
  }

  private Reply next() throws IOException {
    long before = room;
    try {
      Reply reply = read(0);
      if (room >= 0 || !(reply instanceof Reply.Array || reply instanceof Reply.Bulk)) {
        return reply;
      }
      room = before;
      return NO_ROOM;
    } catch (IOException e) {
      throw broken(address, e);
    }
  }

  private Reply read(int depth) throws IOException {
    int type = in.read();
    if (type < 0) {
      throw new EOFException();
    }
    if ("+-:$*".indexOf(type) < 0 || depth > MAX_DEPTH) {
      throw notRedis();
    }
    ByteString line = line();
    return switch (type) {
      case '+' -> new Reply.Status(line);
      case '-' -> new Reply.Failure(line);
      case ':' -> Reply.integer(number(line));
      case '$' -> string(number(line));
      default -> array(number(line), depth);
    };
  }

  private Reply string(long length) throws IOException {
    if (length < 0) {
      return Reply.NULL;
    }
    int wanted = (int) Math.min(length, maxStringBytes + 1L);
    room -= wanted;
    byte[] kept = in.readNBytes(room < 0 ? 0 : wanted);
    in.skipNBytes(length - kept.length + 2);
    return Reply.bulk(ByteString.copyFrom(kept));
  }

  private Reply array(long length, int depth) throws IOException {
    List<Reply> items = new ArrayList<>();
    for (long i = 0; i < length; i++) {
      room -= ITEM_BYTES;
      Reply item = read(depth + 1);
      if (room >= 0) {
        items.add(item);
      }
    }
    return Reply.array(items);
  }

  private ByteString line() throws IOException {
    ByteString.Output line = ByteString.newOutput(16);
    for (int next = in.read(); next != '\r'; next = in.read()) {
      if (next < 0) {
        throw new EOFException();
      }
      if (line.size() == MAX_LINE_BYTES) {
        throw notRedis();
      }
      line.write(next);
    }
    in.skipNBytes(1);
    return line.toByteString();
  }

  private static long number(ByteString line) throws IOException {
    try {
      return Long.parseLong(line.toStringUtf8());
    } catch (NumberFormatException e) {
      throw notRedis();
    }
  }

  private static String code(Reply.Failure failure) {
    return OneLine.shortened(RedisReplies.text(failure).split(" ", 2)[0]);
  }

  private static IOException notRedis() {
    return new IOException("the answer is not in Redis's protocol");
  }

  private static IOException broken(RedisAddress address, IOException cause) {
    String why = cause instanceof EOFException ? "the connection was closed" : cause.getMessage();
    return new IOException(address + ": " + why, cause);
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      // Every write that counts has been answered.
    }
  }
}
