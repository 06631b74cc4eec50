package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.common.expiry.TimeAhead;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.WatchedVersion;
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
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The completed and pending reads of one optimistic attempt of a {@link JobBatch}. A read fetches a
 * key listing, or a key's record and some of its parts. Every read reports its group's clock,
 * unless it is {@linkplain SpeculativeReads speculative}. Only one thread may use a read set at a
 * time.
 */
final class ReadSet {
  /** The maximum total size of the values, parts and listed key names of one batch. */
  static final long MAX_BYTES = 64 << 20;

  /** A string up to this size is prefetched with its key, even if no command needs the value. */
  static final int SHORT_STRING_BYTES = 1 << 10;

  /** A dummy key that is read only to obtain a group's clock, even if it is absent. */
  private static final ByteString CLOCK_KEY = ByteString.copyFromUtf8("redis/clock");

  /** Above this many keys, a large job keeps only tiny values and the requested ones. */
  private static final int MAX_KEYS_WITH_VALUES = 1_024;

  private static final int TINY_VALUE_BYTES = 32;

  private static final int MAX_UNINDEXED_KEYS = 256;

  private final PageCache cache;
  private final Map<ByteString, BatchKey> keys = new LinkedHashMap<>();
  private @Nullable SortedMap<ByteString, BatchKey> sortedKeys;
  private final List<BatchKey> pendingKeys = new ArrayList<>();

  /** The declared keys that are not requested, because an earlier SET overwrites them. */
  private final List<BatchKey> skippedKeys = new ArrayList<>();

  private final Map<DatabaseListing.Query, DatabaseListing.Result> listings = new LinkedHashMap<>();
  private final Set<DatabaseListing.Query> pendingListings = new LinkedHashSet<>();
  private List<BatchKey> keysInFlight = List.of();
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
    if (keys.size() > before) {
      nameBytes += name.size();
      if (sortedKeys != null) {
        sortedKeys.put(name, key);
      }
    }
    return key;
  }

  /**
   * Returns the keys in a range. A script that scans and deletes asks this for each page, so many
   * keys get an index.
   */
  Collection<BatchKey> keysIn(KeyInterval range) {
    if (keys.size() <= MAX_UNINDEXED_KEYS || range.isEmpty()) {
      return keys.values().stream().filter(key -> range.contains(key.name)).toList();
    }
    if (sortedKeys == null) {
      sortedKeys = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
      sortedKeys.putAll(keys);
    }
    ByteString end = range.end();
    return (end == null ? sortedKeys.tailMap(range.start()) : sortedKeys.subMap(range.start(), end))
        .values();
  }

  long nameBytes() {
    return nameBytes;
  }

  /** Drops unrequested values from now on, so that a DEL of many keys holds only the names. */
  void dropUnwantedValues() {
    dropsUnwantedValues = true;
  }

  private boolean keepsOnlyTinyValue(BatchKey key) {
    return dropsUnwantedValues
        && keys.size() > MAX_KEYS_WITH_VALUES
        && key.maxStringBytes != Integer.MAX_VALUE;
  }

  /**
   * Evicts all pages if their total size exceeds {@code maxBytes}. Their keys must be locked, or a
   * page could change before it is read again.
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

  /** Returns the latest time that any group has reported, on the wall clock, or 0 if none has. */
  long clockMillis() {
    return clockMillis;
  }

  /** Returns {@link #clockMillis()} if known, or else an estimate that errs on the late side. */
  long approximateClockMillis() {
    return clockMillis != 0 ? clockMillis : estimatedMillis;
  }

  long bytes() {
    return bytes;
  }

  /** Returns whether the key was read by the first request, and that read a snapshot. */
  boolean isFromSnapshot(BatchKey key) {
    return firstIsSnapshot && key.requestNumber == 1 && !key.speculative;
  }

  // ---- pending reads ----

  void request(BatchKey key) {
    if (key.pendingParts == null) {
      key.pendingParts = Set.of();
      pendingKeys.add(key);
    }
  }

  /** Requests the key with its full value, regardless of size. */
  void requestValue(BatchKey key) {
    request(key);
    key.maxStringBytes = Integer.MAX_VALUE;
  }

  /** Requests the key, with the value of a string that has only one page. */
  void requestShortValue(BatchKey key) {
    request(key);
    key.maxStringBytes = Math.max(key.maxStringBytes, ValueLimits.STRING_PAGE_BYTES);
  }

  /** Requests the key's {@link BatchKey#absentSince}, which no cache has. */
  void requestAbsentSince(BatchKey key) {
    request(key);
    key.wantsAbsentSince = true;
  }

  /** Requests the job's WATCHed keys, and the keys that its commands name in their arguments. */
  void requestDeclaredKeys(Job job, boolean maySkipReads) {
    if (job.watched != null) {
      job.watched.forEach((name, version) -> {
        if (WatchedVersion.absentSince(version) != 0) {
          requestAbsentSince(key(name));
        } else {
          request(key(name));
        }
      });
    }
    for (Invocation command : job.commands) {
      if (command.spec().has(CommandFlag.CALLS_FUNCTION)) {
        request(key(RedisKeys.ROOT.concat(RedisKeys.FUNCTIONS)));
      }
      if (command.plainSet() != null && maySkipReads) {
        key(command.keys().getFirst()).isOverwritten = true;
      } else if (!command.isBlindWrite()) {
        for (ByteString key : command.keys()) {
          if (key.size() <= RedisKeys.MAX_KEY_BYTES) {
            requestFor(command, key(key));
          }
        }
      }
    }
  }

  /** Requests a declared key, with as much of its value as the command probably needs. */
  private void requestFor(Invocation command, BatchKey key) {
    if (key.isOverwritten) {
      skippedKeys.add(key);
      return;
    }
    request(key);
    CommandSpec spec = command.spec();
    boolean hasRange = spec.has(CommandFlag.USES_STRING_RANGE);
    // A command that has only its key names no range.
    if (spec.has(CommandFlag.READS_STRINGS) || (hasRange && command.arguments().size() == 2)) {
      requestValue(key);
    } else if (hasRange || spec.has(CommandFlag.RUNS_SCRIPT)) {
      requestShortValue(key);
    }
  }

  boolean hasSkippedKeys() {
    return !skippedKeys.isEmpty();
  }

  /** Requests the skipped keys after all, because each expires by the clock of its own group. */
  void requestSkippedKeys() {
    skippedKeys.forEach(this::request);
    skippedKeys.clear();
  }

  void request(BatchKey key, long part) {
    request(key);
    Set<Long> parts = key.pendingParts;
    if (parts == null || parts.isEmpty()) {
      parts = new LinkedHashSet<>();
      key.pendingParts = parts;
    }
    parts.add(part);
  }

  /**
   * Requests a read that reports a group's clock. After speculative reads, which report no clock,
   * the same keys are read again, because each key expires by the clock of its own group.
   */
  void requestClock() {
    requestSkippedKeys();
    if (pendingKeys.isEmpty()) {
      List<BatchKey> known = keys().stream().filter(BatchKey::isRead).toList();
      if (speculative && !known.isEmpty()) {
        known.forEach(this::request);
      } else {
        request(key(CLOCK_KEY));
      }
    }
  }

  /** Requests all that an earlier attempt has read, which this one will probably need too. */
  void requestAllOf(ReadSet earlier) {
    for (BatchKey old : earlier.keys()) {
      if (old.isRead()) {
        BatchKey key = key(old.name);
        request(key);
        key.maxStringBytes = Math.max(key.maxStringBytes, old.maxStringBytes);
        key.readsStringPages = old.readsStringPages;
        old.parts.keySet().forEach(part -> request(key, part));
      }
    }
  }

  /**
   * Serves pending reads speculatively, and returns whether any was served. If some key is not
   * cached, a request is needed anyway, so the cached keys are left to that request too. The
   * exception is a key that this balancer has just committed: its two-phase commit may still hold
   * the key's lock, and the request would have to wait for the unlock.
   */
  boolean speculate(SpeculativeReads speculativeReads, long nowNanos) {
    int before = pendingKeys.size();
    List<@Nullable CachedRecord> records = new ArrayList<>(before);
    for (BatchKey key : pendingKeys) {
      records.add(
          key.isRead() || !needsOnlyRecord(key)
              ? null
              : speculativeReads.lookup(key.name, nowNanos));
    }
    boolean hasAll = !records.contains(null);
    for (int i = 0; i < before; i++) {
      BatchKey key = pendingKeys.get(i);
      CachedRecord record = records.get(i);
      if (record != null && (hasAll || speculativeReads.isFromOwnCommit(key.name))) {
        key.aheadMillis = speculativeReads.aheadMillis(key.name);
        if (!speculative) {
          speculative = true;
          estimatedMillis =
              TimeAhead.toWallClock(
                  speculativeReads.estimateClockMillis(key.name), key.aheadMillis);
          requests++;
        }
        key.speculative = true;
        // A hash with expiring fields needs an estimate of its own group's clock.
        if (FieldExpiry.of(record.type(), record.value()) != null) {
          key.estimatedMillis = speculativeReads.estimateClockMillis(key.name);
        }
        loadFromCache(key, record);
      }
    }
    pendingKeys.removeIf(key -> key.pendingParts == null);
    return pendingKeys.size() < before;
  }

  private static boolean needsOnlyRecord(BatchKey key) {
    return key.omittedValueBytes == 0
        && !key.wantsAbsentSince
        && Objects.requireNonNull(key.pendingParts).isEmpty();
  }

  private void loadFromCache(BatchKey key, CachedRecord record) {
    key.loadFromCache(record, requests);
    key.pendingParts = null;
    bytes += record.value().size();
  }

  /**
   * Returns the pending keys if one linearizable lookup in the read cache can serve them all, or
   * else null. A key that is already loaded is looked up only to obtain its group's clock.
   */
  @Nullable List<BatchKey> cacheablePendingKeys() {
    return pendingKeys.size() <= Lookup.MAX_KEYS
            && pendingKeys.stream().allMatch(ReadSet::needsOnlyRecord)
        ? List.copyOf(pendingKeys)
        : null;
  }

  /** Stores a cache lookup's result for the given keys, which must include all pending reads. */
  void accept(List<BatchKey> lookupKeys, Lookup lookup, boolean snapshot) {
    requests++;
    firstIsSnapshot |= snapshot && requests == 1;

    clockMillis = Math.max(clockMillis, lookup.wallMillis());
    for (int i = 0; i < lookupKeys.size(); i++) {
      BatchKey key = lookupKeys.get(i);
      key.recordClock(lookup.groupMillis(i), lookup.aheadMillis(i));
      if (!key.isRead()) {
        loadFromCache(key, lookup.record(i));
      }
      key.pendingParts = null;
    }
    pendingKeys.clear();
  }

  /** Returns whether any read was speculative, so that results are valid only after a commit. */
  boolean isSpeculative() {
    return speculative;
  }

  /** Returns the listing, or requests it and returns null if it is not read yet. */
  DatabaseListing.@Nullable Result listing(DatabaseListing.Query query) {
    DatabaseListing.Result result = listings.get(query);
    if (result == null) {
      pendingListings.add(query);
    }
    return result;
  }

  // ---- requests and responses ----

  DatabaseListing.@Nullable Query nextListing() {
    return pendingListings.isEmpty() ? null : pendingListings.iterator().next();
  }

  void acceptListing(DatabaseListing.Query query, DatabaseListing.Result result) {
    pendingListings.remove(query);
    listings.put(query, result);
    bytes += result.bytes();
  }

  List<BatchKey> pendingKeys() {
    return pendingKeys;
  }

  boolean hasPendingKeys() {
    return !pendingKeys.isEmpty();
  }

  /** Builds as many of the pending reads as fit into one request. */
  List<Command> nextRequest(int maxKeys, int maxParts) {
    List<Command> ops = new ArrayList<>();
    int parts = 0;
    int remainingBytes = TxnLimits.MAX_BYTES;
    for (BatchKey key : pendingKeys) {
      remainingBytes -= key.name.size();
      if (remainingBytes < TxnLimits.PART_OVERHEAD_BYTES
          || ops.size() == maxKeys
          || parts == maxParts) {
        break;
      }
      Read.Builder read =
          Read.newBuilder()
              .setKey(key.name)
              .setAnyType(true)
              .setWithAbsentSince(key.wantsAbsentSince)
              .setStringPages(key.readsStringPages);
      if (key.isRead()) {
        read.setOmitValue(key.omittedValueBytes == 0 || key.omittedValueBytes > key.maxStringBytes);
      } else if (key.maxStringBytes != Integer.MAX_VALUE) {
        read.setMaxStringBytes(keepsOnlyTinyValue(key) ? TINY_VALUE_BYTES : key.maxStringBytes);
      }
      for (long part : Objects.requireNonNull(key.pendingParts)) {
        if (remainingBytes < TxnLimits.PART_OVERHEAD_BYTES || parts == maxParts) {
          break;
        }
        remainingBytes -= TxnLimits.PART_OVERHEAD_BYTES;
        parts++;
        read.addParts(part);
      }
      ops.add(Command.newBuilder().setRead(read).build());
    }
    keysInFlight = List.copyOf(pendingKeys.subList(0, ops.size()));
    return ops;
  }

  /**
   * Stores the response to the last request. Reads that did not fit into the response stay pending.
   *
   * @return false if a key has changed since its first read. Only the keys that the commit must
   *     validate, and those whose value the first read omitted, are compared
   */
  boolean accept(List<CommandResult> results, boolean snapshot) {
    requests++;
    firstIsSnapshot |= snapshot && requests == 1;
    boolean unchanged = true;
    for (int i = 0; i < keysInFlight.size(); i++) {
      CommandResult result = results.get(i);
      if (result.getStatus() != Status.STATUS_VALUE_TOO_LARGE) {
        BatchKey key = keysInFlight.get(i);
        boolean mustBeUnchanged =
            key.isRead() && (key.needsValidation || key.omittedValueBytes > 0);
        unchanged &= !mustBeUnchanged || key.changeRevision == revisionOf(result);
        accept(key, result);
      }
    }
    pendingKeys.subList(0, keysInFlight.size()).removeIf(key -> key.pendingParts == null);
    return unchanged;
  }

  private static long revisionOf(CommandResult result) {
    return result.getStatus() == Status.STATUS_OK ? result.getChangeRevision() : 0;
  }

  private void accept(BatchKey key, CommandResult result) {
    boolean present = result.getStatus() == Status.STATUS_OK;
    clockMillis = Math.max(clockMillis, result.getClockMillis() - result.getAheadMillis());
    key.recordClock(result.getClockMillis(), result.getAheadMillis());
    if (key.wantsAbsentSince) {
      key.wantsAbsentSince = false;
      key.absentSince = present ? Long.MAX_VALUE : result.getAbsentSince();
      key.isMarked = result.getMarked();
    }
    if (!key.isRead()) {
      key.requestNumber = requests;
      key.changeRevision = revisionOf(result);
      if (present) {
        Item item = Item.ofStored(result.getType(), result.getValue(), result.getExpiresAtMillis());
        boolean drops = keepsOnlyTinyValue(key) && result.getValue().size() > TINY_VALUE_BYTES;
        key.stored = drops ? new Item(item.type(), ByteString.EMPTY, item.expiresAtMillis()) : item;
        key.omittedValueBytes = drops ? result.getValue().size() : result.getValueBytes();
        bytes += key.stored.value().size();
      }
    } else if (key.stored != null
        && result.hasValue()
        && key.changeRevision == revisionOf(result)) {
      key.stored = new Item(key.stored.type(), result.getValue(), key.stored.expiresAtMillis());
      key.omittedValueBytes = 0;
      bytes += result.getValue().size();
    }
    Set<Long> parts = Objects.requireNonNull(key.pendingParts);
    if (!parts.isEmpty()) {
      acceptParts(key, parts, result);
    }
    if (parts.isEmpty()) {
      key.pendingParts = null;
    }
  }

  private void acceptParts(BatchKey key, Set<Long> pendingParts, CommandResult result) {
    if (key.parts.isEmpty()) {
      key.parts = new LinkedHashMap<>();
    }
    boolean isString = result.getType() == ValueType.VALUE_TYPE_STRING;
    if (result.getStatus() != Status.STATUS_OK || (isString && !key.readsStringPages)) {
      pendingParts.forEach(number -> key.parts.put(number, ByteString.EMPTY));
      pendingParts.clear();
      return;
    }
    for (StoredPart part : result.getPartsList()) {
      pendingParts.remove(part.getNumber());
      key.parts.put(part.getNumber(), part.getContent());
      bytes += part.getContent().size();
      pageBytes += part.getContent().size();
      if (part.hasContent() && !isString) {
        cache.put(key.name, part.getNumber(), part.getContent());
      }
    }
  }
}
