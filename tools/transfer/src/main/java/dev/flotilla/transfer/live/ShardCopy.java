package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.resp.DeltaSync;
import dev.flotilla.transfer.resp.FieldExpiryReader;
import dev.flotilla.transfer.resp.KeyCursor;
import dev.flotilla.transfer.resp.ListSync;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisServerException;
import dev.flotilla.transfer.resp.RefusalException;
import dev.flotilla.transfer.resp.RespKey;
import dev.flotilla.transfer.resp.RespTarget;
import dev.flotilla.transfer.resp.RespWriter;
import dev.flotilla.transfer.resp.TargetClock;
import dev.flotilla.transfer.resp.TemporaryKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Copies and compares batches of one shard's keys between the source and the target of a live Redis
 * migration, retrying through outages. One side is Flotilla. The source is never modified.
 */
public final class ShardCopy implements AutoCloseable {
  private static final int MAX_BATCH_KEYS = 1_000;
  private static final int FIRST_BATCH_KEYS = 125;

  /**
   * The limit on the key names in a batch. A whole pipeline is sent before its replies are read, so
   * it must fit in the socket buffers.
   */
  private static final int MAX_BATCH_NAME_BYTES = 128 << 10;

  private static final Duration MAX_OUTAGE = Duration.ofMinutes(5);
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /** An operation that is safe to retry from the start. */
  interface Step<T> {
    T run() throws InterruptedException;
  }

  interface BatchVisitor {
    /** Processes a batch, and returns whether to continue. */
    boolean visit(List<ByteString> keys) throws InterruptedException;
  }

  final RedisSource source;
  final CopyTarget target;

  final RedisScope scope;

  /** The source's state (its INFO reply) when the migration began. */
  final SourceState initialState;

  final FailoverMonitor failovers;

  /** The key names seen at the source, which tell copies from keys created in the target. */
  final CopiedNames copiedKeyNames;

  /** Spares {@link #writeDelta} from reading the target's long lists again. */
  final ListHashCache listHashCache = new ListHashCache();

  /**
   * Whether a key may still have the value that the target had before. An interrupted delta would
   * leave a mix of that and the source's, so keys are only replaced whole.
   */
  boolean mayHaveOwnValues;

  /** Some of the streams that remembered IDs of XADD IDMP when they were last read. */
  final Set<DatabaseKey> streamsWithProducers = new LinkedHashSet<>();

  private final MigrationHost host;

  private BiConsumer<Integer, RespKey> readListener = (_, _) -> {};
  private int batchKeys = FIRST_BATCH_KEYS;
  private @Nullable DirectWrites directWrites;
  private @Nullable DirectReads directReads;

  /** The handling of field expiry, or null until the first key has probed the servers. */
  private @Nullable FieldExpiryReader fieldExpiry;

  private @Nullable String fieldExpiryLossReason;
  private long outages;
  private boolean hasSeenKeyOutsidePrefix;

  /** The source's state at the last {@link #beginScan}, to detect a restart or failover. */
  private SourceState atScanStart;

  /** Whether the source has restarted or failed over since {@link #atScanStart}. */
  private boolean isSourceReplaced;

  public ShardCopy(
      RedisSource source, SourceState initialState, CopyTarget target, MigrationHost host) {
    this.source = source;
    this.target = target;
    this.scope = source.scope;
    this.initialState = initialState;
    this.atScanStart = initialState;
    this.copiedKeyNames = new CopiedNames();
    this.host = host;
    this.failovers =
        new FailoverMonitor(target.isFlotilla() ? source.server : target.server(), host);
  }

  /**
   * Sets the fast path that writes to Flotilla with the native protocol, or null for none. The path
   * is unused while {@link TargetChanges} tracks the target, because NOLOOP hides only the writes
   * of the tracking connection, so native writes would look like another client's.
   */
  public ShardCopy withDirectWrites(@Nullable DirectWrites writes) {
    directWrites = writes;
    return this;
  }

  /** Sets the fast path that reads from Flotilla with the native protocol, or null for none. */
  public ShardCopy withDirectReads(@Nullable DirectReads reads) {
    directReads = reads;
    return this;
  }

  /** Sets a listener that is notified of each key subsequently read from the source. */
  void onRead(BiConsumer<Integer, RespKey> listener) {
    readListener = listener;
  }

  /** Runs a step, and retries it while a server restarts or has no leader. */
  <T> T withRetries(Step<T> step) throws InterruptedException {
    long firstFailure = 0;
    for (int attempt = 1; ; attempt++) {
      try {
        return step.run();
      } catch (RedisServerException e) {
        // A demoted master refuses commands with MOVED or READONLY, so a refusal is retried if
        // poll() has switched to a new master.
        if (!failovers.poll() && e instanceof RefusalException) {
          throw e;
        }
        outages++;
        if (attempt == 1) {
          firstFailure = host.nanoTime();
          host.printProblem(
              "%s; trying again for up to %d minutes"
                  .formatted(e.getMessage(), MAX_OUTAGE.toMinutes()));
        } else if (host.nanoTime() - firstFailure > MAX_OUTAGE.toNanos()) {
          throw new RefusalException(String.valueOf(e.getMessage()), e);
        } else if (host.nanoTime() - firstFailure > RedisLink.CALL_TIMEOUT.toNanos()) {
          close(); // a new connection may reach a healthy server
        }
        host.sleep(RETRY_DELAY);
      }
    }
  }

  SourceState state() throws InterruptedException {
    return withRetries(source::state);
  }

  /**
   * Returns false if the source has restarted or failed over since the migration began. Replication
   * is asynchronous, so even a promoted replica may lack keys whose only copy is now in the target.
   */
  boolean hasSameDataset(SourceState latest) {
    return latest.isSameInstanceAs(initialState);
  }

  /**
   * Records the source's state at the start of a scan. Until the source restarts or is replaced, a
   * key that it lacks counts as deleted.
   */
  SourceState beginScan() throws InterruptedException {
    atScanStart = state();
    isSourceReplaced = false;
    return atScanStart;
  }

  /**
   * Returns whether an import's source has a key outside the migrated prefix, and so may also serve
   * another application. To find out, scans list all keys until they see one.
   */
  boolean hasSeenKeyOutsidePrefix() {
    return hasSeenKeyOutsidePrefix;
  }

  boolean isSourceReplaced() {
    return isSourceReplaced;
  }

  /**
   * Copies keys of a numbered Redis database to the target, and deletes those that the source
   * lacks. Returns the reason for each key that could not be copied.
   */
  Map<ByteString, String> write(int database, List<ByteString> keys, boolean isTracked)
      throws InterruptedException {
    return write(database, keys, isTracked, _ -> false);
  }

  /**
   * Copies the keys, except for those that match {@code skip}. With {@code isTracked}, the writes
   * use the Redis connection, so that client tracking (with NOLOOP) ignores them.
   */
  Map<ByteString, String> write(
      int database, List<ByteString> keys, boolean isTracked, Predicate<RespKey> skip)
      throws InterruptedException {
    return withRetries(() -> {
      TargetClock clock = clockOf(target.server());
      List<RespKey> read = new ArrayList<>(open(database, keys, clock));
      if (database >= target.databases()) {
        return read.stream()
            .filter(key -> !key.isAbsent())
            .collect(
                Collectors.toMap(
                    RespKey::name, _ -> target.missingDatabaseMessage(), (one, _) -> one));
      }
      // A key that is absent after the source was restarted or replaced was lost, not deleted.
      if (read.stream().anyMatch(RespKey::isAbsent)
          && !source.state().isSameInstanceAs(atScanStart)) {
        isSourceReplaced = true;
        read.removeIf(RespKey::isAbsent);
      }
      read.removeIf(skip);
      read.forEach(key -> listHashCache.remove(new DatabaseKey(database, key.name())));
      List<RespKey> rest =
          isTracked || directWrites == null
              ? read
              : directWrites.write(database, read, target.maxValueBytes());
      return RespTarget.copy(database, rest, writer(database, clock));
    });
  }

  /** Writes only the elements of a collection that differ in the target, by {@link DeltaSync}. */
  DeltaSync.Result writeDelta(DatabaseKey key, boolean keepsOldEntries)
      throws InterruptedException {
    if (mayHaveOwnValues) {
      return DeltaSync.Result.FAILED;
    }
    long outagesBefore = outages;
    return withRetries(() -> {
      TargetClock clock = clockOf(target.server());
      RespKey original = open(key.database(), List.of(key.name()), clock).getFirst();
      long[] known = listHashCache.remove(key);
      if (original.type() == KeyType.LIST) {
        ListSync sync =
            new ListSync(
                original,
                known,
                target.server().inDatabase(key.database()),
                writer(key.database(), clock));
        DeltaSync.Result result = sync.run();
        if (result == DeltaSync.Result.UPDATED || result == DeltaSync.Result.WAS_EQUAL) {
          listHashCache.put(key, sync.hashes());
        }
        return result;
      }
      // After an outage, compare all stream entries: the interrupted attempt may have left gaps.
      DeltaSync.Result result =
          DeltaSync.run(
              original,
              keepsOldEntries && outages == outagesBefore,
              target.server().inDatabase(key.database()),
              writer(key.database(), clock));
      // DeltaSync reads the source and the target at different times, so a hash field that expires
      // in between looks like a difference. Compare the hash again before reporting one.
      return result == DeltaSync.Result.DIFFERS
              && original.type() == KeyType.HASH
              && fieldExpiryLossReason == null
              && findDiffering(key.database(), List.of(key.name())).isEmpty()
          ? DeltaSync.Result.UPDATED
          : result;
    });
  }

  List<ByteString> findDiffering(int database, List<ByteString> keys) throws InterruptedException {
    return withRetries(() -> {
      List<RespKey> originals = open(database, keys, host::currentTimeMillis);
      if (database >= target.databases()) {
        return originals.stream().filter(key -> !key.isAbsent()).map(RespKey::name).toList();
      }
      Map<ByteString, RespKey> copies =
          readDirectly(target.server(), database, keys, host::currentTimeMillis);
      RespKey.openCopies(
              target.server().inDatabase(database),
              originals.stream().filter(key -> !copies.containsKey(key.name())).toList())
          .forEach(key -> copies.put(key.name(), key));
      return originals.stream()
          .filter(key -> !key.matches(Objects.requireNonNull(copies.get(key.name()))))
          .map(RespKey::name)
          .toList();
    });
  }

  /** Returns the hashes among the keys whose field expiry times are not copied, with reasons. */
  Map<ByteString, String> hashesLosingFieldExpiry(
      int database, List<ByteString> keys, SourceState state) throws InterruptedException {
    String reason = fieldExpiryLossReason;
    return withRetries(() ->
        reason != null && MissingFeatures.mayExpireFields(source, state, database)
            ? MissingFeatures.expiringFields(source.server.inDatabase(database), keys, reason)
            : Map.of());
  }

  /** Returns the given keys that exist in the target and are not about to expire. */
  List<ByteString> longLivedInTarget(int database, List<ByteString> keys)
      throws InterruptedException {
    return withRetries(() ->
        RespKey.open(
                target.server().inDatabase(database),
                keys,
                host::currentTimeMillis,
                fieldExpiryFor(target.server()))
            .stream()
            .filter(key -> !key.isAbsentOrExpiring())
            .map(RespKey::name)
            .toList());
  }

  /** Returns the source's replies to TYPE. */
  List<Reply> sourceTypes(int database, List<ByteString> names) {
    Map<ByteString, RespKey> known =
        readDirectly(source.server, database, names, host::currentTimeMillis);
    Iterator<Reply> rest =
        source.server.inDatabase(database).callForEachKey("TYPE", without(names, known)).iterator();
    return names.stream()
        .map(name -> {
          RespKey key = known.get(name);
          return key == null
              ? rest.next()
              : Reply.bulk(key.type() == null ? "none" : key.type().redisName());
        })
        .toList();
  }

  /** Reads as many keys as possible with the native protocol, or none unless it is Flotilla. */
  private Map<ByteString, RespKey> readDirectly(
      RedisEndpoint server, int database, List<ByteString> names, LongSupplier clock) {
    if (directReads == null
        || names.isEmpty()
        || target.isFlotilla() != server.equals(target.server())) {
      return new HashMap<>();
    }
    RedisLink link = server.inDatabase(database);
    // Each key starts as an absent placeholder, which the read fills in.
    return directReads.read(
        database,
        names.stream()
            .map(name -> RespKey.absent(link, name, clock, fieldExpiryFor(server)))
            .toList(),
        clockOf(server));
  }

  private static List<ByteString> without(List<ByteString> names, Map<ByteString, RespKey> known) {
    return names.stream().filter(name -> !known.containsKey(name)).toList();
  }

  private void probeFieldExpiry(int database, ByteString key) {
    fieldExpiryLossReason =
        MissingFeatures.fieldExpiryLossReason(
            source.server.inDatabase(database), target, target.server().inDatabase(database), key);
    fieldExpiry =
        fieldExpiryLossReason == null
            ? FieldExpiryReader.between(clockOf(source.server), clockOf(target.server()))
            : FieldExpiryReader.IGNORED;
  }

  private FieldExpiryReader fieldExpiryFor(RedisEndpoint server) {
    FieldExpiryReader ofSource = Objects.requireNonNullElse(fieldExpiry, FieldExpiryReader.IGNORED);
    return server.equals(source.server) ? ofSource : ofSource.forTarget();
  }

  private List<RespKey> open(int database, List<ByteString> names, LongSupplier clock) {
    if (fieldExpiry == null && !names.isEmpty() && database < target.databases()) {
      probeFieldExpiry(database, names.getFirst());
    }
    Map<ByteString, RespKey> known = readDirectly(source.server, database, names, clock);
    List<RespKey> keys = new ArrayList<>(known.values());
    keys.addAll(
        RespKey.open(
            source.server.inDatabase(database),
            without(names, known),
            clock,
            fieldExpiryFor(source.server)));
    for (RespKey key : keys) {
      readListener.accept(database, key);
      if (key.type() != null) {
        copiedKeyNames.add(database, key.name());
      }
      if (!key.hasProducers()) {
        streamsWithProducers.remove(new DatabaseKey(database, key.name()));
      } else if (streamsWithProducers.size() < Findings.MAX_TRACKED_KEYS) {
        streamsWithProducers.add(new DatabaseKey(database, key.name()));
      }
    }
    // Adapt the batch size to the values. If a batch's replies exceed their memory limit, some
    // keys' first pages are dropped and must be transferred again.
    long fitting = keys.stream().filter(key -> !key.wasFirstPageDropped()).count();
    if (fitting < keys.size() - 1) {
      batchKeys = (int) Math.max(1, fitting / 2);
    } else if (keys.size() >= batchKeys) {
      batchKeys = Math.min(MAX_BATCH_KEYS, batchKeys + 1 + batchKeys / 4);
    }
    return keys;
  }

  private TargetClock clockOf(RedisEndpoint server) {
    return new TargetClock(server.tryCall("TIME"), host::nanoTime, host.currentTimeMillis());
  }

  private RespWriter writer(int database, TargetClock clock) {
    return new RespWriter(target.server().inDatabase(database), target.maxValueBytes(), clock);
  }

  /** Scans a database. Returns the number of keys returned, or -1 if the visitor stopped it. */
  long scan(RedisEndpoint server, int database, BatchVisitor visitor) throws InterruptedException {
    long seen = 0;
    boolean isTarget = server.equals(target.server());
    BooleanSupplier listsAll =
        () -> target.isFlotilla() && server.equals(source.server) && !hasSeenKeyOutsidePrefix;
    KeyCursor.Scanner scanner =
        (cursor, count) -> {
          String pattern = listsAll.getAsBoolean() ? "*" : scope.pattern();
          return withRetries(() ->
              server.inDatabase(database).call("SCAN", cursor, "MATCH", pattern, "COUNT", count));
        };
    // Redis may return slightly more keys than COUNT, and they should still fit in one batch.
    try (KeyCursor scan =
        withRetries(
            () -> new KeyCursor(server.inDatabase(database), MAX_BATCH_KEYS - 20, scanner))) {
      for (List<ByteString> all = scan.next(); all != null; all = scan.next()) {
        seen += all.size();
        hasSeenKeyOutsidePrefix |=
            listsAll.getAsBoolean() && !all.stream().allMatch(scope::includesName);
        List<ByteString> names =
            all.stream()
                .filter(
                    name -> scope.includesName(name) && !(isTarget && TemporaryKeys.includes(name)))
                .toList();
        if (!inBatches(names, visitor)) {
          return -1;
        }
      }
    }
    return seen;
  }

  /** Passes the keys to the visitor in batches, and returns false if the visitor stopped early. */
  boolean inBatches(List<ByteString> keys, BatchVisitor visitor) throws InterruptedException {
    for (int from = 0, to = 0; from < keys.size(); from = to) {
      for (long bytes = 0;
          to < keys.size() && to - from < batchKeys && bytes < MAX_BATCH_NAME_BYTES;
          to++) {
        bytes += keys.get(to).size();
      }
      if (!visitor.visit(keys.subList(from, to))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void close() {
    source.server.close();
    target.server().close();
  }
}
