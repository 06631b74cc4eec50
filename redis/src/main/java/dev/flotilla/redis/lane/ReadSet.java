package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The completed and pending reads of one attempt of a batch of jobs (Redis commands or MULTI
 * blocks). A read fetches a key listing, or a key's record and some of its parts (numbered
 * sub-records, such as the pages of a collection's B+tree). A speculative read uses a possibly
 * stale cached record, which the commit must validate. Only one thread may use a read set at a
 * time.
 */
final class ReadSet {
  /** The maximum total size of the values, parts and listed key names of one batch. */
  static final long MAX_BYTES = 64 << 20;

  /** A string up to this size is prefetched with its key, even if no command needs the value. */
  static final int SHORT_STRING_BYTES = 1 << 10;

  /** The prefetch limit for a script's declared keys, whose values it will probably need. */
  private static final int SCRIPT_STRING_BYTES = 16 << 10;

  /**
   * A dummy key that is read only to obtain a Raft group's clock, which is reported even for an
   * absent key.
   */
  private static final ByteString CLOCK = ByteString.copyFromUtf8("redis/clock");

  /**
   * The number of keys above which a large (multi-step) transaction keeps only tiny values, unless
   * a command has requested them.
   */
  private static final int FEW_KEYS = 1_024;

  private static final int TINY_VALUE_BYTES = 32;

  private final PageCache cache;
  private final Map<ByteString, BatchKey> keys = new LinkedHashMap<>();
  private final List<BatchKey> wanted = new ArrayList<>();
  private final Map<DatabaseListing.Question, DatabaseListing.Result> listings =
      new LinkedHashMap<>();
  private final Set<DatabaseListing.Question> wantedListings = new LinkedHashSet<>();
  private List<BatchKey> asked = List.of();
  private int requests;
  private boolean firstIsSnapshot;
  private boolean speculative;
  private long clockMillis;
  private long estimatedMillis;
  private long bytes;
  private long pageBytes;
  private long nameBytes;
  private boolean dropsUnwantedValues;

  ReadSet(PageCache cache) {
    this.cache = cache;
  }

  BatchKey key(ByteString name) {
    int before = keys.size();
    BatchKey key = keys.computeIfAbsent(name, BatchKey::new);
    nameBytes += keys.size() > before ? name.size() : 0;
    return key;
  }

  long nameBytes() {
    return nameBytes;
  }

  /**
   * Enables dropping values that no command has requested, so that a DEL or EXPIRE of many keys
   * needs memory only for the names.
   */
  void dropUnwantedValues() {
    dropsUnwantedValues = true;
  }

  private boolean wantsOnlyTinyValue(BatchKey key) {
    return dropsUnwantedValues
        && keys.size() > FEW_KEYS
        && key.wantedStringBytes != Integer.MAX_VALUE;
  }

  /**
   * Evicts all pages if their total size exceeds the limit. Reading them again is safe only if
   * their keys are locked.
   */
  void dropPagesAbove(long maxBytes) {
    if (pageBytes > maxBytes) {
      keys.values().forEach(key -> key.parts = Map.of());
      bytes -= pageBytes;
      pageBytes = 0;
    }
  }

  /** Returns the keys in the order of their first use. */
  Collection<BatchKey> keys() {
    return keys.values();
  }

  /** Returns the latest time that any group has reported, or 0 if none has. */
  long clockMillis() {
    return clockMillis;
  }

  /**
   * Returns {@link #clockMillis()} if it is known, or else an estimate that errs on the late side.
   */
  long roughMillis() {
    return clockMillis != 0 ? clockMillis : estimatedMillis;
  }

  long bytes() {
    return bytes;
  }

  /**
   * Returns whether the key was read by the first request, and that request read a consistent
   * snapshot.
   */
  boolean isOfSnapshot(BatchKey key) {
    return firstIsSnapshot && key.request == 1 && !key.speculative;
  }

  // ---- pending reads ----

  void want(BatchKey key) {
    if (key.wantedParts == null) {
      key.wantedParts = Set.of();
      wanted.add(key);
    }
  }

  /** Requests the key with its full value, regardless of size. */
  void wantValue(BatchKey key) {
    want(key);
    key.wantedStringBytes = Integer.MAX_VALUE;
  }

  void wantDeclaredKeys(Job job) {
    if (job.watched != null) {
      job.watched.keySet().forEach(key -> want(key(key)));
    }
    for (Invocation command : job.commands) {
      if (command.spec().has(CommandFlag.CALLS_FUNCTION)) {
        want(key(RedisKeys.ROOT.concat(RedisKeys.FUNCTIONS)));
      }
      if (!command.isBlind()) {
        for (ByteString key : command.keys()) {
          if (key.size() <= RedisKeys.MAX_KEY_BYTES) {
            wantFor(command.spec(), key(key));
          }
        }
      }
    }
  }

  /** Requests a declared key, with as much of its value as the command probably needs. */
  private void wantFor(CommandSpec command, BatchKey key) {
    want(key);
    if (command.has(CommandFlag.READS_STRINGS)) {
      wantValue(key);
    } else if (command.has(CommandFlag.RUNS_SCRIPT)) {
      key.wantedStringBytes = Math.max(key.wantedStringBytes, SCRIPT_STRING_BYTES);
    }
  }

  void want(BatchKey key, long part) {
    want(key);
    Set<Long> parts = key.wantedParts;
    if (parts == null || parts.isEmpty()) {
      parts = new LinkedHashSet<>();
      key.wantedParts = parts;
    }
    parts.add(part);
  }

  /**
   * Requests the clock. Speculatively read keys are read again, because the clocks of their groups
   * decide their expiry.
   */
  void wantClock() {
    if (wanted.isEmpty()) {
      List<BatchKey> known = keys().stream().filter(BatchKey::isRead).toList();
      if (speculative && !known.isEmpty()) {
        known.forEach(this::want);
      } else {
        want(key(CLOCK));
      }
    }
  }

  /**
   * Requests everything that an earlier attempt has read, which this attempt will probably need
   * too.
   */
  void wantAllOf(ReadSet earlier) {
    for (BatchKey old : earlier.keys()) {
      if (old.isRead()) {
        BatchKey key = key(old.name);
        want(key);
        key.wantedStringBytes = Math.max(key.wantedStringBytes, old.wantedStringBytes);
        old.parts.keySet().forEach(part -> want(key, part));
      }
    }
  }

  /**
   * Serves pending reads speculatively, and returns whether any was served. If a request is needed
   * anyway, only keys from this balancer's own commits are served, because those may still be
   * locked.
   */
  boolean speculate(SpeculativeReads speculation, long nowNanos) {
    int before = wanted.size();
    List<@Nullable CachedRecord> records = new ArrayList<>(before);
    for (BatchKey key : wanted) {
      records.add(
          key.isRead() || !needsOnlyRecord(key) ? null : speculation.of(key.name, nowNanos));
    }
    boolean hasAll = !records.contains(null);
    for (int i = 0; i < before; i++) {
      BatchKey key = wanted.get(i);
      CachedRecord record = records.get(i);
      if (record != null && (hasAll || speculation.isOfOwnCommit(key.name))) {
        if (!speculative) {
          speculative = true;
          estimatedMillis = speculation.latestMillis(key.name);
          requests++;
        }
        key.speculative = true;
        if (FieldExpiry.of(record.type(), record.value()) != null) {
          key.estimatedMillis = speculation.latestMillis(key.name);
        }
        take(key, record);
      }
    }
    wanted.removeIf(key -> key.wantedParts == null);
    return wanted.size() < before;
  }

  private static boolean needsOnlyRecord(BatchKey key) {
    return key.leftOutBytes == 0 && Objects.requireNonNull(key.wantedParts).isEmpty();
  }

  private void take(BatchKey key, CachedRecord record) {
    key.take(record, requests);
    key.wantedParts = null;
    bytes += record.value().size();
  }

  /**
   * Returns the pending keys if a single cache lookup can serve them all, and otherwise null. Keys
   * that are already loaded need only the clock.
   */
  @Nullable List<BatchKey> wantedRecords() {
    return wanted.size() <= Lookup.MAX_KEYS && wanted.stream().allMatch(ReadSet::needsOnlyRecord)
        ? List.copyOf(wanted)
        : null;
  }

  /**
   * Stores the result of a cache lookup for the given keys, which must include all pending reads.
   */
  void accept(List<BatchKey> named, Lookup lookup, boolean snapshot) {
    requests++;
    firstIsSnapshot |= snapshot && requests == 1;
    clockMillis = Math.max(clockMillis, lookup.groupMillis());
    for (int i = 0; i < named.size(); i++) {
      BatchKey key = named.get(i);
      key.noteClock(lookup.groupMillis(i));
      if (!key.isRead()) {
        take(key, lookup.record(i));
      }
      key.wantedParts = null;
    }
    wanted.clear();
  }

  /**
   * Returns whether any key was read speculatively, so that the results are valid only after a
   * commit.
   */
  boolean isSpeculative() {
    return speculative;
  }

  /** Returns the listing, or requests it and returns null if it is not read yet. */
  DatabaseListing.@Nullable Result listing(DatabaseListing.Question question) {
    DatabaseListing.Result result = listings.get(question);
    if (result == null) {
      wantedListings.add(question);
    }
    return result;
  }

  // ---- requests and responses ----

  DatabaseListing.@Nullable Question nextListing() {
    return wantedListings.isEmpty() ? null : wantedListings.iterator().next();
  }

  void listed(DatabaseListing.Question question, DatabaseListing.Result result) {
    wantedListings.remove(question);
    listings.put(question, result);
    bytes += result.bytes();
  }

  List<BatchKey> wanted() {
    return wanted;
  }

  boolean wantsKeys() {
    return !wanted.isEmpty();
  }

  /**
   * Builds as many of the pending reads as fit into one request at the given feature level (the
   * cluster-wide version that enables new formats).
   */
  List<Command> nextRequest(int level, int maxKeys, int maxParts) {
    List<Command> ops = new ArrayList<>();
    int parts = 0;
    int room = TxnLimits.maxBytes(level);
    for (BatchKey key : wanted) {
      room -= key.name.size();
      if (room < TxnLimits.PART_OVERHEAD_BYTES || ops.size() == maxKeys || parts == maxParts) {
        break;
      }
      Read.Builder read = Read.newBuilder().setKey(key.name).setAnyType(true);
      if (key.isRead()) {
        read.setOmitValue(key.leftOutBytes == 0 || key.leftOutBytes > key.wantedStringBytes);
      } else if (level >= Levels.V0_5 && key.wantedStringBytes != Integer.MAX_VALUE) {
        read.setMaxStringBytes(wantsOnlyTinyValue(key) ? TINY_VALUE_BYTES : key.wantedStringBytes);
      }
      for (long part : Objects.requireNonNull(key.wantedParts)) {
        if (room < TxnLimits.PART_OVERHEAD_BYTES || parts == maxParts) {
          break;
        }
        room -= TxnLimits.PART_OVERHEAD_BYTES;
        parts++;
        read.addParts(part);
      }
      ops.add(Command.newBuilder().setRead(read).build());
    }
    asked = List.copyOf(wanted.subList(0, ops.size()));
    return ops;
  }

  /**
   * Stores the response to the last request. Reads that did not fit into the response stay pending.
   *
   * @return false if a key that was read again has changed, and that key needs validation or had
   *     its value omitted
   */
  boolean accept(List<CommandResult> results, boolean snapshot) {
    requests++;
    firstIsSnapshot |= snapshot && requests == 1;
    boolean unchanged = true;
    for (int i = 0; i < asked.size(); i++) {
      CommandResult result = results.get(i);
      if (result.getStatus() != Status.STATUS_VALUE_TOO_LARGE) {
        BatchKey key = asked.get(i);
        boolean mustStay = key.isRead() && (key.checked || key.leftOutBytes > 0);
        unchanged &= !mustStay || key.changeRevision == revisionOf(result);
        accept(key, result);
      }
    }
    wanted.subList(0, asked.size()).removeIf(key -> key.wantedParts == null);
    return unchanged;
  }

  private static long revisionOf(CommandResult result) {
    return result.getStatus() == Status.STATUS_OK ? result.getChangeRevision() : 0;
  }

  private void accept(BatchKey key, CommandResult result) {
    boolean present = result.getStatus() == Status.STATUS_OK;
    clockMillis = Math.max(clockMillis, result.getClockMillis());
    key.noteClock(result.getClockMillis());
    if (!key.isRead()) {
      key.request = requests;
      key.changeRevision = revisionOf(result);
      if (present) {
        Item item = Item.ofStored(result.getType(), result.getValue(), result.getExpiresAtMillis());
        boolean drops = wantsOnlyTinyValue(key) && result.getValue().size() > TINY_VALUE_BYTES;
        key.stored = drops ? new Item(item.type(), ByteString.EMPTY, item.expiresAtMillis()) : item;
        key.leftOutBytes = drops ? result.getValue().size() : result.getValueBytes();
        bytes += key.stored.value().size();
      }
    } else if (key.stored != null
        && result.hasValue()
        && key.changeRevision == revisionOf(result)) {
      key.stored = new Item(key.stored.type(), result.getValue(), key.stored.expiresAtMillis());
      key.leftOutBytes = 0;
      bytes += result.getValue().size();
    }
    Set<Long> parts = Objects.requireNonNull(key.wantedParts);
    if (!parts.isEmpty()) {
      acceptParts(key, parts, result);
    }
    if (parts.isEmpty()) {
      key.wantedParts = null;
    }
  }

  private void acceptParts(BatchKey key, Set<Long> wantedParts, CommandResult result) {
    if (key.parts.isEmpty()) {
      key.parts = new LinkedHashMap<>();
    }
    if (result.getStatus() != Status.STATUS_OK || result.getTypeValue() == 0) {
      wantedParts.forEach(number -> key.parts.put(number, ByteString.EMPTY));
      wantedParts.clear();
      return;
    }
    for (StoredPart part : result.getPartsList()) {
      wantedParts.remove(part.getNumber());
      key.parts.put(part.getNumber(), part.getContent());
      bytes += part.getContent().size();
      pageBytes += part.getContent().size();
      if (part.hasContent()) {
        cache.put(key.name, part.getNumber(), part.getContent());
      }
    }
  }
}
