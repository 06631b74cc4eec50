package dev.flotilla.transfer.resp;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A client for one Redis-compatible server in a migration, with a main connection that is opened on
 * demand. After a broken connection or {@link #close}, the next call reconnects.
 */
public final class RedisEndpoint implements AutoCloseable {
  /** The initial limit on strings in replies, enough for INFO and any key that can be migrated. */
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

  /** Returns an endpoint for another server, with the same credentials. */
  public RedisEndpoint withHost(String host, int port) {
    return new RedisEndpoint(address.withHost(host, port), tls);
  }

  /** Makes {@link #relocate} follow the master that the locator reports. */
  public RedisEndpoint followMaster(MasterLocator masters) {
    locator = masters;
    return this;
  }

  /**
   * Switches to the current master, if {@link #followMaster} was called. Throws the same exceptions
   * as {@link MasterLocator#locate}.
   */
  public void relocate() {
    RedisAddress master = locator == null ? address : locator.locate();
    if (!master.equals(address)) {
      close();
      address = master;
      failovers++;
    }
  }

  /** Returns the number of switches to another master. */
  public long failovers() {
    return failovers;
  }

  public void raiseMaxBulkStringBytes(int bytes) {
    if (bytes > maxStringBytes) {
      maxStringBytes = bytes;
      close();
    }
  }

  /** Opens an additional connection, which the caller must close. */
  public RedisLink connect() {
    return connect(RedisLink.CALL_TIMEOUT);
  }

  public RedisLink connect(Duration timeout) {
    RedisLink opened = new RedisLink(address, tls, maxStringBytes, timeout);
    try {
      opened.logIn();
      return opened;
    } catch (RedisServerException e) {
      opened.close();
      throw e;
    }
  }

  /** Returns the main connection, with the given database selected. */
  public RedisLink inDatabase(int database) {
    Optional<String> refusal = select(database);
    if (refusal.isPresent()) {
      throw new RefusalException("%s refused SELECT: %s".formatted(address, refusal.get()))
          .with(Cause.of(Reply.error(refusal.get())))
          .with(Cause.LISTING_REFUSED);
    }
    return link();
  }

  /** Selects a database, and returns the server's error if that fails. */
  public Optional<String> select(int database) {
    RedisLink active = link();
    if (selected != database
        && active.tryCall("SELECT", database) instanceof Reply.Failure refusal) {
      return Optional.of(RedisReplies.text(refusal));
    }
    selected = database;
    return Optional.empty();
  }

  private RedisLink link() {
    if (link != null && link.isBroken()) {
      close();
    }
    RedisLink active = link;
    if (active == null) {
      active = connect();
      link = active;
      selected = 0;
      connections++;
    }
    return active;
  }

  /** Returns how many times the main connection has been opened. */
  public long connections() {
    return connections;
  }

  public String clusterNodes() {
    return RedisReplies.bytes(link().call("CLUSTER", "NODES")).toStringUtf8();
  }

  public Map<String, String> info() {
    Map<String, String> info = RedisReplies.infoFields(link().call("INFO"));
    if (locator != null && !info.getOrDefault("role", "master").equals("master")) {
      throw new OutageException(address + " is no longer a master", null).with(Cause.FAILOVER);
    }
    return info;
  }

  /** Sends a database-independent command, and returns its reply, which may be an error. */
  public Reply tryCall(Object... arguments) {
    return link().tryCall(arguments);
  }

  /** Returns a configuration value, or null if the server hides it, as many hosted services do. */
  public @Nullable String setting(String name) {
    return link().tryCall("CONFIG", "GET", name) instanceof Reply.Array pair
            && pair.items().size() == 2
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
