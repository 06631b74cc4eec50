package dev.flotilla.launcher.migration;

import dev.flotilla.redis.resp.Reply;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** A server with Redis's protocol. After {@link #close}, the next call connects again. */
final class RedisEndpoint implements AutoCloseable {
  /** Enough for INFO and for any key that fits the target. */
  private static final int MIN_STRING_BYTES = 1 << 20;

  private final RedisAddress address;
  private final @Nullable SSLContext tls;
  private int maxStringBytes = MIN_STRING_BYTES;
  private @Nullable RedisLink link;
  private int selected;
  private long connections;

  RedisEndpoint(RedisAddress address, @Nullable SSLContext tls) {
    this.address = address;
    this.tls = tls;
  }

  RedisAddress address() {
    return address;
  }

  /** Another server, with the same login. */
  RedisEndpoint at(String host, int port) {
    return new RedisEndpoint(
        new RedisAddress(
            address.tls(), host, port, address.user(), address.password(), address.database()),
        tls);
  }

  void expectStringsOf(int bytes) {
    if (bytes > maxStringBytes) {
      maxStringBytes = bytes;
      close();
    }
  }

  /** A further connection, which the caller closes. */
  RedisLink connect() throws IOException, CopyException {
    RedisLink opened = new RedisLink(address, tls, maxStringBytes);
    try {
      opened.logIn();
      return opened;
    } catch (IOException | CopyException e) {
      opened.close();
      throw e;
    }
  }

  /** The usual connection, with this database selected. */
  RedisLink in(int database) throws IOException, CopyException {
    Optional<String> refusal = select(database);
    if (refusal.isPresent()) {
      throw new CopyException("%s refused SELECT: %s".formatted(address, refusal.get()));
    }
    return link();
  }

  /** Returns the server's error, if it refuses. */
  Optional<String> select(int database) throws IOException, CopyException {
    RedisLink open = link();
    if (selected != database && open.ask("SELECT", database) instanceof Reply.Failure refusal) {
      return Optional.of(RedisReplies.text(refusal));
    }
    selected = database;
    return Optional.empty();
  }

  private RedisLink link() throws IOException, CopyException {
    RedisLink open = link;
    if (open == null) {
      open = connect();
      link = open;
      selected = 0;
      connections++;
    }
    return open;
  }

  /** How often the usual connection was opened. */
  long connections() {
    return connections;
  }

  String clusterNodes() throws IOException, CopyException {
    return RedisReplies.bytes(link().call("CLUSTER", "NODES")).toStringUtf8();
  }

  Map<String, String> info() throws IOException, CopyException {
    Map<String, String> fields = new HashMap<>();
    RedisReplies.bytes(link().call("INFO"))
        .toStringUtf8()
        .lines()
        .map(line -> line.split(":", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> fields.put(parts[0], parts[1]));
    return fields;
  }

  /** Null if the server does not tell, as many hosted ones do not. */
  @Nullable String setting(String name) throws IOException, CopyException {
    return link().ask("CONFIG", "GET", name) instanceof Reply.Array pair && pair.items().size() == 2
        ? RedisReplies.text(pair.items().getLast())
        : null;
  }

  @Override
  public String toString() {
    return address.toString();
  }

  @Override
  public void close() {
    if (link != null) {
      link.close();
      link = null;
    }
  }
}
