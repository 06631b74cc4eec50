package dev.flotilla.transfer.resp;

import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A server with Redis's protocol. After a broken connection or {@link #close}, the next call
 * connects again.
 */
public final class RedisEndpoint implements AutoCloseable {
  /** Enough for INFO and for any key that fits the target. */
  private static final int MIN_STRING_BYTES = 1 << 20;

  private final RedisTls tls;
  private RedisAddress address;
  private @Nullable MasterLocator locator;
  private long failovers;
  private int maxStringBytes = MIN_STRING_BYTES;
  private @Nullable RedisLink link;
  private int selected;
  private long connections;

  public RedisEndpoint(RedisAddress address, RedisTls tls) {
    this.address = address;
    this.tls = tls;
  }

  public RedisAddress address() {
    return address;
  }

  /** Another server, with the same login. */
  public RedisEndpoint at(String host, int port) {
    return new RedisEndpoint(address.at(host, port), tls);
  }

  /** Makes this endpoint stand for whichever server the locator names. */
  public RedisEndpoint following(MasterLocator masters) {
    locator = masters;
    return this;
  }

  /** Moves to the current master. Fails as {@link MasterLocator#locate} does. */
  public void relocate() {
    RedisAddress master = locator == null ? address : locator.locate();
    if (!master.equals(address)) {
      close();
      address = master;
      failovers++;
    }
  }

  /** Counts the moves to another master. */
  public long failovers() {
    return failovers;
  }

  public void expectStringsOf(int bytes) {
    if (bytes > maxStringBytes) {
      maxStringBytes = bytes;
      close();
    }
  }

  /** A further connection, which the caller closes. */
  public RedisLink connect() {
    return connect(RedisLink.CALL_TIMEOUT);
  }

  public RedisLink connect(Duration timeout) {
    RedisLink opened = new RedisLink(address, tls, maxStringBytes, timeout);
    try {
      opened.logIn();
      return opened;
    } catch (OutageException | RefusalException e) {
      opened.close();
      throw e;
    }
  }

  /** The usual connection, with this database selected. */
  public RedisLink in(int database) {
    Optional<String> refusal = select(database);
    if (refusal.isPresent()) {
      throw new RefusalException("%s refused SELECT: %s".formatted(address, refusal.get()));
    }
    return link();
  }

  /** Returns the server's error, if it refuses. */
  public Optional<String> select(int database) {
    RedisLink open = link();
    if (selected != database && open.ask("SELECT", database) instanceof Reply.Failure refusal) {
      return Optional.of(RedisReplies.text(refusal));
    }
    selected = database;
    return Optional.empty();
  }

  private RedisLink link() {
    if (link != null && link.isBroken()) {
      close();
    }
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
  public long connections() {
    return connections;
  }

  public String clusterNodes() {
    return RedisReplies.bytes(link().call("CLUSTER", "NODES")).toStringUtf8();
  }

  public Map<String, String> info() {
    Map<String, String> info = RedisReplies.infoFields(link().call("INFO"));
    if (locator != null && !info.getOrDefault("role", "master").equals("master")) {
      throw new OutageException(address + " is no longer a master", null);
    }
    return info;
  }

  /** Sends a command that concerns no database, and that the server may refuse. */
  public Reply ask(Object... words) {
    return link().ask(words);
  }

  /** Null if the server does not tell, as many hosted ones do not. */
  public @Nullable String setting(String name) {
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
