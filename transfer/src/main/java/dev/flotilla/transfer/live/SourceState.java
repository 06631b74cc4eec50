package dev.flotilla.transfer.live;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a source's INFO tells at one moment. Any field may be missing, because other servers and
 * proxies speak Redis's protocol too.
 *
 * @param connection which of the connections to the source has answered
 */
public record SourceState(Map<String, String> info, long connection) {
  private static final Pattern DATABASE = Pattern.compile("db\\d{1,9}");

  boolean isLoading() {
    return is("loading", "1") || is("async_loading", "1");
  }

  public boolean isReplica() {
    return is("role", "slave") || is("role", "replica");
  }

  public boolean lacksItsMaster() {
    return isReplica() && (is("master_link_status", "down") || is("master_sync_in_progress", "1"));
  }

  /** A master pings its replicas, so an idle one is heard too. True if INFO cannot tell. */
  boolean hasHeardItsMasterSince(SourceState earlier) {
    OptionalLong silence = number("master_last_io_seconds_ago");
    return !isReplica()
        || silence.isEmpty()
        || silence.getAsLong() < earlier.number("master_last_io_seconds_ago").orElse(0)
        || !number("master_repl_offset").equals(earlier.number("master_repl_offset"));
  }

  /**
   * Whether neither it nor its master has restarted or failed over. Without an id of the process,
   * only an unbroken connection shows that.
   */
  boolean continues(SourceState earlier) {
    return (info.containsKey("run_id")
            ? agrees(earlier, "run_id")
            : connection == earlier.connection)
        && agrees(earlier, "role")
        && (!isReplica() || agrees(earlier, "master_replid"));
  }

  /**
   * Whether any key was written, flushed, swapped or evicted; false if INFO cannot tell. A save
   * resets the count of changes, so it may hide a write and counts as one.
   */
  boolean wasWrittenSince(SourceState earlier) {
    return !Stream.of("rdb_changes_since_last_save", "rdb_last_save_time", "evicted_keys")
        .allMatch(field -> agrees(earlier, field));
  }

  boolean countsWrites() {
    return number("rdb_changes_since_last_save").isPresent();
  }

  /** Empty if no database has keys, or if the server does not list them. */
  SortedSet<Integer> listedDatabases() {
    return info.keySet().stream()
        .filter(DATABASE.asMatchPredicate())
        .map(field -> Integer.valueOf(field.substring(2)))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The keys without an expiry. The others are counted for a while after they have gone. */
  OptionalLong lastingKeys(int database) {
    Optional<Long> keys = count(database, "keys");
    return keys.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(keys.get() - count(database, "expires").orElse(0L));
  }

  long lastingKeys() {
    return listedDatabases().stream().mapToLong(number -> lastingKeys(number).orElse(0)).sum();
  }

  long keys() {
    return listedDatabases().stream().mapToLong(this::keys).sum();
  }

  long keys(int database) {
    return count(database, "keys").orElse(0L);
  }

  /** Redis and Valkey have different names for it. */
  Optional<Long> hashesWithExpiringFields(int database) {
    return count(database, "(?:subexpiry|keys_with_volatile_items)");
  }

  OptionalLong number(String field) {
    String value = info.getOrDefault(field, "");
    return value.matches("\\d{1,18}")
        ? OptionalLong.of(Long.parseLong(value))
        : OptionalLong.empty();
  }

  private Optional<Long> count(int database, String name) {
    Matcher count =
        Pattern.compile("\\b" + name + "=(\\d{1,18})")
            .matcher(info.getOrDefault("db" + database, ""));
    return count.find() ? Optional.of(Long.valueOf(count.group(1))) : Optional.empty();
  }

  private boolean is(String field, String value) {
    return value.equals(info.get(field));
  }

  private boolean agrees(SourceState other, String field) {
    return Objects.equals(info.get(field), other.info.get(field));
  }

  /** Returns whether this server took over the replication history of that master. */
  boolean wasPromotedFrom(SourceState master) {
    String history = master.info.get("master_replid");
    return history != null && is("master_replid2", history);
  }
}
