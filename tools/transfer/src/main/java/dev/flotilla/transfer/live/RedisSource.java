package dev.flotilla.transfer.live;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisReplies;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import dev.flotilla.transfer.resp.RefusalException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The source server of a live Redis migration. Discovers the databases to read, and checks that
 * what was read is complete and current. A check that cannot establish this returns a message with
 * the cause and advice.
 */
public sealed class RedisSource permits FlotillaSource {
  public static final String NO_MASTER =
      "The source is a replica that does not hear its master, so its keys may be outdated.";
  public static final String NO_MASTER_ADVICE =
      "Copy from the master. If that is lost for good, first run REPLICAOF NO ONE at the replica.";
  static final String ASSUME_NONE_ADVICE = ". If there are none, say so with --redis-assume-none";

  private static final int MAX_DATABASES = 1_024;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** The number of polls in one minute, which is Redis's default replication timeout. */
  private static final int MAX_POLLS = 240;

  final RedisEndpoint server;

  final RedisScope scope;

  /** Whether the operator asserts that the source uses no feature about which it refuses to say. */
  private boolean assumesNone;

  public RedisSource(RedisEndpoint server, RedisScope scope) {
    this.server = server;
    this.scope = scope;
  }

  /** Takes a refusal to list functions, search indexes or field expiry times for "none". */
  public void assumeNone() {
    assumesNone = true;
  }

  /** Returns whether a reply shows, or is asserted to show, that a feature is unused. */
  boolean meansNone(Reply reply) {
    return RedisReplies.isUnknownCommand(reply) || (assumesNone && reply instanceof Reply.Failure);
  }

  /** Describes a feature about which the source has refused to answer, unless that means none. */
  List<String> unchecked(String feature, String command, Reply refusal) {
    return meansNone(refusal)
        ? List.of()
        : List.of(
            "any %s, which could not be checked: the source must allow %s, but answered %s%s"
                .formatted(
                    feature,
                    command,
                    RedisReplies.text(refusal),
                    this instanceof FlotillaSource ? "" : ASSUME_NONE_ADVICE));
  }

  /**
   * Returns the source's INFO, with the sequence number of the connection that returned it. Throws
   * {@link OutageException} while the source is loading its data, so that callers retry.
   */
  SourceState state() {
    SourceState state = new SourceState(server.info(), server.connections());
    if (state.isLoading()) {
      throw new OutageException(server + " is loading its keys", null);
    }
    return state;
  }

  /**
   * Returns all databases in the scope that may have keys. INFO is not sufficient, because some
   * servers list no databases, or only the first.
   */
  List<Integer> databases(SourceState state) {
    Integer selected = scope.database();
    if (selected != null) {
      return List.of(selected);
    }
    SortedSet<Integer> databases = state.listedDatabases();
    boolean isListed = !databases.isEmpty();
    databases.add(0);
    // Some servers reply OK to any SELECT, but stay in their only database. Detect them with an
    // invalid number; select() returns the server's error, if any.
    boolean hasMore = server.select(-1).isPresent();
    // If INFO lists databases, probe only as many as Flotilla has (DATABASES).
    for (int next = 1; hasMore && (!isListed || next < CommandContext.DATABASES); next++) {
      Optional<String> refusal =
          next < MAX_DATABASES ? server.select(next) : Optional.of("it has too many to scan");
      if (refusal.isEmpty()) {
        databases.add(next);
      } else if (refusal.get().matches("(?i).*(out of range|invalid .*index|cluster mode).*")) {
        hasMore = false;
      } else if (!isListed) {
        throw new RefusalException(
                "%s lists no databases in INFO, and refused SELECT %d (%s). To copy only the first, end its URL with /0"
                    .formatted(server, next, refusal.get()))
            .with(Cause.LISTING_REFUSED);
      }
    }
    return List.copyOf(databases);
  }

  /**
   * Waits until a replica receives data from its master, and returns a message if it does not. A
   * replica reports its link as up long after the master has become unresponsive.
   */
  Optional<String> awaitMaster(MigrationHost host) throws InterruptedException {
    SourceState earlier = state();
    SourceState now = earlier;
    for (int polls = 0; polls < MAX_POLLS && !now.isMasterLinkDown(); polls++) {
      if (now.hadMasterContactSince(earlier)) {
        return Optional.empty();
      }
      host.sleep(POLL_INTERVAL);
      earlier = now;
      now = state();
    }
    return Optional.of(NO_MASTER + " " + NO_MASTER_ADVICE);
  }

  /** Returns why the source may be missing keys in the given state, if there is such a reason. */
  Optional<String> checkState(SourceState now) {
    if (now.isMasterLinkDown()) {
      return Optional.of(NO_MASTER + " " + NO_MASTER_ADVICE);
    }
    if (scope.slots() != null && !RedisScope.hasStableSlots(server.clusterNodes(), scope.slots())) {
      return Optional.of(
          "The source's slots move, or have moved. Copy every master again when they rest.");
    }
    return Optional.empty();
  }

  /**
   * Returns a message if a scan, begun in state {@code before}, has {@code seen} fewer keys than
   * the source counts. A proxy may scan only one of its servers, and a server may hide keys from a
   * user. INFO's count is used only for keys without a TTL, because it may still include expired
   * keys, which a scan omits.
   */
  Optional<String> checkScan(int database, long seen, SourceState before) {
    if (!scope.prefix().isEmpty() || !before.countsKeys()) {
      return Optional.empty();
    }
    OptionalLong listed = before.persistentKeys(database);
    long counted = 0;
    if (listed.isEmpty()) {
      counted =
          server.inDatabase(database).tryCall("DBSIZE") instanceof Reply.Int size
              ? size.value()
              : 0;
    } else if (seen < listed.getAsLong()) {
      counted = Math.min(listed.getAsLong(), state().persistentKeys(database).orElse(0));
    }
    return seen >= counted
        ? Optional.empty()
        : Optional.of(
            "The source's SCAN showed %,d of the %,d keys that it counts in database %d. Copy from the server itself, as a user who sees all keys."
                .formatted(seen, counted, database));
  }

  /** Returns the number of keys in a database, or 0 if the server rejects the request. */
  long size(int database) {
    return server.select(database).isEmpty()
            && server.inDatabase(database).tryCall("DBSIZE") instanceof Reply.Int size
        ? size.value()
        : 0;
  }

  /** Returns the number of keys in each non-empty database outside the scope. */
  Map<Integer, Long> databasesLeftOut() {
    Map<Integer, Long> sizes = new TreeMap<>();
    if (scope.database() != null) {
      SourceState state = state();
      state.listedDatabases().forEach(database -> sizes.put(database, state.keys(database)));
      // Some servers reply OK to any SELECT, but stay in their only database.
      if (server.select(-1).isPresent()) {
        IntStream.range(0, CommandContext.DATABASES)
            .filter(database -> !scope.includes(database))
            .forEach(database -> sizes.computeIfAbsent(database, this::size));
      }
      sizes
          .entrySet()
          .removeIf(database -> database.getValue() == 0 || scope.includes(database.getKey()));
    }
    return sizes;
  }

  /** Returns the other namespaces of a Kvrocks, which lists them only to its administrator. */
  List<String> namespacesLeftOut(SourceState state) {
    return state.info().containsKey("kvrocks_version")
            && server.tryCall("NAMESPACE", "GET", "*") instanceof Reply.Array tokens
        ? RedisReplies.fields(tokens).keySet().stream()
            .filter(name -> !name.equals("__namespace"))
            .sorted()
            .toList()
        : List.of();
  }

  /** Waits until the feed can see every acknowledged write. Only Flotilla needs to wait. */
  void awaitAcknowledgedWrites() {}

  /** Counts the keys of the scope's databases. */
  long countKeys() {
    SourceState state = state();
    return databases(state).stream()
        .mapToLong(database ->
            state.listedDatabases().contains(database) ? state.keys(database) : size(database))
        .sum();
  }
}
