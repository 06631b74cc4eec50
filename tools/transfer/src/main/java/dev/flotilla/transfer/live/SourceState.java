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
 * One INFO reply of a migration's source, with the sequence number of the connection that returned
 * it. Any field may be missing, because the source may be only Redis-compatible.
 */
public record SourceState(Map<String, String> info, long connection) {
  private static final Pattern DATABASE = Pattern.compile("db\\d{1,9}");

  boolean isLoading() {
    return fieldEquals("loading", "1") || fieldEquals("async_loading", "1");
  }

  public boolean isReplica() {
    return fieldEquals("role", "slave") || fieldEquals("role", "replica");
  }

  public boolean isMasterLinkDown() {
    return isReplica()
        && (!fieldEquals("master_link_status", "up")
            || fieldEquals("master_sync_in_progress", "1"));
  }

  /**
   * Returns whether a replica has received data from its master since {@code earlier}; even an idle
   * master sends pings. Returns true for a master, or if INFO does not say.
   */
  boolean hadMasterContactSince(SourceState earlier) {
    OptionalLong idleSeconds = number("master_last_io_seconds_ago");
    return !isReplica()
        || idleSeconds.isEmpty()
        || idleSeconds.getAsLong() < earlier.number("master_last_io_seconds_ago").orElse(0)
        || !number("master_repl_offset").equals(earlier.number("master_repl_offset"));
  }

  /**
   * Returns whether neither the server nor its master has restarted or failed over since {@code
   * earlier}. Without a {@code run_id}, only an uninterrupted connection proves that.
   */
  boolean isSameInstanceAs(SourceState earlier) {
    return (info.containsKey("run_id")
            ? hasSameField(earlier, "run_id")
            : connection == earlier.connection)
        && hasSameField(earlier, "role")
        && !wasPromotedSince(earlier)
        && (!isReplica() || hasSameField(earlier, "master_replid"));
  }

  /**
   * Returns whether any key was written, flushed, swapped or evicted since {@code earlier}, or
   * false if INFO does not say. A save resets the change counter, so it counts as a write.
   */
  boolean wasWrittenSince(SourceState earlier) {
    return !Stream.of("rdb_changes_since_last_save", "rdb_last_save_time", "evicted_keys")
        .allMatch(field -> hasSameField(earlier, field));
  }

  boolean hasWriteCounter() {
    return number("rdb_changes_since_last_save").isPresent();
  }

  /** Returns whether INFO's key counts are current. Kvrocks counts only on DBSIZE SCAN. */
  boolean countsKeys() {
    return !info.containsKey("last_dbsize_scan_timestamp");
  }

  /** Returns the databases that INFO lists: none if all are empty or it does not list them. */
  SortedSet<Integer> listedDatabases() {
    return info.keySet().stream()
        .filter(DATABASE.asMatchPredicate())
        .map(field -> Integer.valueOf(field.substring(2)))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the number of keys without a TTL. The count of the other keys is unreliable, because it
   * includes expired keys for a while.
   */
  OptionalLong persistentKeys(int database) {
    Optional<Long> keys = count(database, "keys");
    return keys.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(keys.get() - count(database, "expires").orElse(0L));
  }

  long persistentKeys() {
    return listedDatabases().stream().mapToLong(number -> persistentKeys(number).orElse(0)).sum();
  }

  long keys() {
    return listedDatabases().stream().mapToLong(this::keys).sum();
  }

  long keys(int database) {
    return count(database, "keys").orElse(0L);
  }

  /** Returns the number of hashes with expiring fields, under Redis's or Valkey's name for it. */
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

  private boolean fieldEquals(String field, String value) {
    return value.equals(info.get(field));
  }

  private boolean hasSameField(SourceState other, String field) {
    return Objects.equals(info.get(field), other.info.get(field));
  }

  /** A promotion keeps the former replication id as the second one, which is otherwise zeros. */
  private boolean wasPromotedSince(SourceState earlier) {
    return !info.getOrDefault("master_replid2", "").matches("0*")
        && !hasSameField(earlier, "master_replid2");
  }
}
