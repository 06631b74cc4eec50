package dev.flotilla.transfer.resp;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.HeapLimit;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A blocking RESP2 connection for migrating keys between running servers. Replies use bounded
 * memory, regardless of how much data the server sends.
 */
public final class RedisLink implements AutoCloseable {
  public static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  /** Replaces a reply that exceeded the memory limit. A request for fewer elements may succeed. */
  public static final Reply REPLY_TOO_LARGE = BoundedReplyReader.REPLY_TOO_LARGE;

  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_HEADER_BYTES = 16;
  private static final Set<String> TRANSIENT_ERRORS =
      Set.of("TRYAGAIN", "TIMEOUT", "LOADING", "BUSY", "MASTERDOWN", "CLUSTERDOWN");
  private static final Set<String> FATAL_ERRORS = Set.of("NOAUTH", "OOM", "MOVED", "ASK", "DENIED");

  private final RedisAddress address;
  private final Socket socket;
  private final BoundedReplyReader in;
  private final OutputStream out;
  private final ByteBuffer unsent = ByteBuffer.allocate(BUFFER_BYTES);
  private volatile boolean isBroken;
  private @Nullable Boolean isKvrocks;

  /**
   * Opens a connection. A string longer than {@code maxStringBytes} is truncated to one byte over
   * the limit, so that callers can detect it.
   */
  public RedisLink(RedisAddress address, RedisTls tls, int maxStringBytes) {
    this(address, tls, maxStringBytes, CALL_TIMEOUT);
  }

  RedisLink(RedisAddress address, RedisTls tls, int maxStringBytes, Duration timeout) {
    this.address = address;

    Socket plain = new Socket();
    try {
      int millis = (int) timeout.toMillis();
      plain.connect(new InetSocketAddress(address.host(), address.port()), millis);
      plain.setSoTimeout(millis);
      plain.setTcpNoDelay(true);
      socket = address.tls() ? tls.handshake(plain, address) : plain;
      in = new BoundedReplyReader(socket.getInputStream(), maxStringBytes);
      out = socket.getOutputStream();
    } catch (IOException e) {
      closeQuietly(plain);
      throw markBroken(e);
    }
  }

  /** Builds a command. Arguments other than byte strings are converted with {@code toString}. */
  public static List<ByteString> command(Object... arguments) {
    List<ByteString> command = new ArrayList<>(arguments.length);
    for (Object argument : arguments) {
      command.add(
          argument instanceof ByteString raw ? raw : ByteString.copyFromUtf8(argument.toString()));
    }
    return command;
  }

  public void logIn() {
    String password = address.password();
    if (password == null) {
      return;
    }
    send(
        List.of(
            address.user().isEmpty()
                ? command("AUTH", password)
                : command("AUTH", address.user(), password)));
    // Show only the error code, because a server without AUTH echoes the password.
    if (receive() instanceof Reply.Failure failure) {
      String refusal = "%s refused the login (%s)".formatted(address, code(failure));
      if (TRANSIENT_ERRORS.contains(code(failure))) {
        throw new OutageException(refusal, null);
      }
      throw new RefusalException(refusal).with(Cause.LOGIN);
    }
  }

  /**
   * Sends the commands as a pipeline, and returns their replies. Errors that affect the whole
   * server are thrown, so a returned error concerns only its command.
   */
  public List<Reply> pipeline(List<List<ByteString>> commands) {
    in.resetBudget();
    return exchange(commands);
  }

  /** Like {@link #tryCall}, for a reply that cannot be made smaller and may hold a large value. */
  Reply tryCallForValue(List<ByteString> command) {
    in.raiseBudget();
    Reply reply = exchange(List.of(command)).getFirst();
    return reply.equals(REPLY_TOO_LARGE) ? Reply.error(HeapLimit.MESSAGE) : reply;
  }

  private List<Reply> exchange(List<List<ByteString>> commands) {
    send(commands);
    List<Reply> replies = new ArrayList<>(commands.size());
    while (replies.size() < commands.size()) {
      replies.add(next());
    }
    for (Reply reply : replies) {
      if (reply instanceof Reply.Failure failure && TRANSIENT_ERRORS.contains(code(failure))) {
        throw new OutageException(address + " answered " + RedisReplies.text(failure), null);
      }
      if (reply instanceof Reply.Failure failure && FATAL_ERRORS.contains(code(failure))) {
        throw new RefusalException(address + " answered " + RedisReplies.text(failure))
            .with(Cause.of(failure));
      }
    }
    return replies;
  }

  /** Sends the named command once per key, in one pipeline, and returns the replies. */
  public List<Reply> callForEachKey(String name, List<ByteString> keys) {
    return pipeline(keys.stream().map(key -> command(name, key)).toList());
  }

  /** Sends a command and returns its reply, which may be an error. */
  public Reply tryCall(Object... arguments) {
    return pipeline(List.of(command(arguments))).getFirst();
  }

  /** Sends a command and returns its reply, or throws if the reply is an error. */
  public Reply call(Object... arguments) {
    Reply reply = tryCall(arguments);
    if (reply instanceof Reply.Failure) {
      throw new RefusalException(
              "%s refused %s: %s".formatted(address, arguments[0], RedisReplies.text(reply)))
          .with(Cause.of(reply))
          .with(
              switch (arguments[0].toString()) {
                case "CLUSTER" -> Set.of(Cause.CLUSTER_REFUSED);
                case "INFO", "SELECT", "SCAN" -> Set.of(Cause.LISTING_REFUSED);
                default -> Set.<Cause>of();
              });
    }
    return reply;
  }

  public void send(List<List<ByteString>> commands) {
    try {
      for (List<ByteString> command : commands) {
        writeHeader('*', command.size());
        for (ByteString argument : command) {
          writeHeader('$', argument.size());
          if (argument.size() + 2 > unsent.remaining()) {
            drain();
            argument.writeTo(out);
          } else {
            argument.copyTo(unsent);
          }
          unsent.put((byte) '\r').put((byte) '\n');
        }
      }
      drain();
    } catch (IOException e) {
      throw markBroken(e);
    }
  }

  private void writeHeader(char type, int length) throws IOException {
    if (unsent.remaining() < MAX_HEADER_BYTES) {
      drain();
    }
    unsent
        .put((byte) type)
        .put(Integer.toString(length).getBytes(US_ASCII))
        .put((byte) '\r')
        .put((byte) '\n');
  }

  private void drain() throws IOException {
    out.write(unsent.array(), 0, unsent.position());
    unsent.clear();
  }

  boolean isKvrocks() {
    if (isKvrocks == null) {
      isKvrocks = RedisReplies.infoFields(tryCall("INFO", "server")).containsKey("kvrocks_version");
    }
    return isKvrocks;
  }

  boolean isInCluster() {
    return "1".equals(RedisReplies.infoFields(tryCall("INFO", "cluster")).get("cluster_enabled"));
  }

  public boolean isBroken() {
    return isBroken;
  }

  @Override
  public String toString() {
    return address.toString();
  }

  /** Disables the read timeout, because a subscriber may receive nothing for arbitrarily long. */
  public void disableReadTimeout() {
    try {
      socket.setSoTimeout(0);
    } catch (IOException e) {
      throw markBroken(e);
    }
  }

  public Reply receive() {
    in.resetBudget();
    return next();
  }

  private Reply next() {
    try {
      return in.next();
    } catch (IOException e) {
      throw markBroken(e);
    }
  }

  private static String code(Reply.Failure failure) {
    return OneLine.abbreviate(OneLine.printable(failure.code()));
  }

  private RedisServerException markBroken(IOException cause) {
    isBroken = true;
    String detail =
        switch (cause) {
          case EOFException _ -> "the connection was closed";
          case UnknownHostException _ -> "unknown host";
          default -> String.valueOf(cause.getMessage());
        };
    return new OutageException(address + ": " + detail, cause)
        .with(
            switch (ConnectFailure.of(cause).orElse(null)) {
              case UNKNOWN_HOST -> Set.of(Cause.UNKNOWN_HOST);
              case WRONG_ADDRESS -> Set.of(Cause.WRONG_NAME);
              case UNTRUSTED, EXPIRED, NOT_YET_VALID, REVOKED -> Set.of(Cause.UNTRUSTED);
              case null, default -> address.tls() ? Set.of(Cause.TLS) : Set.<Cause>of();
            });
  }

  @Override
  public void close() {
    closeQuietly(socket);
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Safe to ignore, because every write that matters has been acknowledged.
    }
  }
}
