package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.TimeAhead;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.job.ExecutionTier;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.tree.StreamFingerprint;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.RedisLimit;
import dev.flotilla.redis.view.StaleRead;
import dev.flotilla.redis.view.StringPages;
import dev.flotilla.redis.view.ValueSizes;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The view that a {@link Job} has of the keys under one prefix: a Redis database, or the internal
 * keys, such as stored scripts. Reading data that is not in the {@link BatchWorkspace} (a miss)
 * requests it and discards the current run of the batch, which is repeated later.
 */
class DatabaseView implements KeyView {
  /** A run on cached records has no memory of its own, so it leaves large reads to a lane. */
  private static final JobLimits CACHED_RUN =
      new JobLimits() {
        @Override
        public void chargeValueRead(long bytes) {
          if (bytes > ExecutionTier.EVENT_LOOP.maxBytes) {
            throw NeedsMoreTime.INSTANCE;
          }
        }
      };

  final BatchWorkspace workspace;
  ByteString prefix;

  /** The permission checker, or null for internal keys, whose accesses are not checked here. */
  private final @Nullable JobAccess access;

  DatabaseView(BatchWorkspace workspace, ByteString prefix, @Nullable JobAccess access) {
    this.workspace = workspace;
    this.prefix = prefix;
    this.access = access;
  }

  private BatchKey open(ByteString key, boolean write) {
    ByteString name = prefix.concat(key);
    if (access != null) {
      access.checkAccess(name, write);
    }
    BatchKey opened = access == null ? workspace.useInternal(name) : workspace.use(name);
    if (access == null && write) {
      // The commit must validate an internal key, because two balancers may update it at once.
      opened.needsValidation |= opened.isRead();
      workspace.diskPolicy.recordInternalWrite();
    }
    if (access != null && access.trace != null) {
      access.trace.recordAccess(opened, write);
    } else {
      opened.hasUntracedWrite |= write;
    }
    return opened;
  }

  private @Nullable Item readItem(BatchKey key) {
    BatchKey.Version version = key.version;
    if (access != null || version != null) {
      workspace.recordRead(key);
    } else {
      workspace.requireLoaded(key);
    }
    Item item = key.current();
    return item == null || version == null || version.ttlMillis() == 0
        ? item
        : new Item(
            item.type(), item.value(), toStoredTime(key, item.type(), now() + version.ttlMillis()));
  }

  /** Returns the expiry time of the key's current item on the wall clock, which commands use. */
  private static long expiryOf(BatchKey key, Item item) {
    return TimeAhead.toWallClock(
        item.expiresAtMillis(), key.expiresInUnixTime() ? 0 : key.aheadMillis);
  }

  /** Converts an expiry time of the wall clock for a key that keeps its present version. */
  private long toStoredTime(BatchKey key, KeyType type, long wallMillis) {
    return toStoredTime(key, type, wallMillis, key.version != null && key.version.partsDropped());
  }

  /**
   * Converts an expiry time of the wall clock to the clock of the key's group. A blind write needs
   * no read for that, because it leaves the conversion to the group.
   */
  private long toStoredTime(BatchKey key, KeyType type, long wallMillis, boolean isReplaced) {
    if (wallMillis == 0) {
      return 0;
    }
    if (isReplaced && !type.mayHaveExpiringFields() && (key.gotExpiryUnread || !key.isRead())) {
      key.gotExpiryUnread = true;
      return TimeAhead.toGroupTime(wallMillis, 0);
    }
    return TimeAhead.toGroupTime(wallMillis, key.isRead() ? key.aheadMillis : aheadOf(key));
  }

  private long aheadOf(BatchKey key) {
    var _ = workspace.clockOf(key);
    return key.aheadMillis;
  }

  @Override
  public long aheadOf(ByteString key) {
    return aheadOf(workspace.use(prefix.concat(key)));
  }

  @Override
  public @Nullable Item get(ByteString key) {
    BatchKey source = open(key, /* write= */ false);
    boolean hasValue = requireValue(source);
    Item item = readItem(source);
    if (access != null) {
      access.recordLookup(item != null);
      access.countBytes(item == null ? 0 : item.value().size());
    }
    if (item == null || !hasValue) {
      return null;
    }
    item = StringPatches.withValue(source, item);
    return source.aheadMillis == 0
        ? item
        : new Item(item.type(), item.value(), expiryOf(source, item));
  }

  /** Returns whether the key is loaded with its value, however large, or else discards the run. */
  final boolean requireValue(BatchKey key) {
    if (key.lacksValue()) {
      workspace.reads.requestValue(key);
      workspace.recordKeyMiss();
    }
    return !key.lacksValue();
  }

  @Override
  public @Nullable StringPages stringPages(ByteString key) {
    if (access == null || !workspace.context.isAtLevel9()) {
      return null;
    }
    BatchKey source = open(key, /* write= */ false);
    if (!source.keepsStoredValue()
        || (source.stored != null && source.stored.type() != KeyType.STRING)) {
      return null;
    }
    if (!source.isRead()) {
      workspace.reads.requestShortValue(source);
      workspace.recordKeyMiss();
    }
    Item item = readItem(source);
    access.recordLookup(item != null);
    return new PatchedString(workspace, access, source, item, () -> open(key, /* write= */ true));
  }

  /** Like {@link #get}, but does not need the value. Both count a keyspace hit or miss. */
  @Override
  public @Nullable ItemSummary peek(ByteString key) {
    BatchKey source = open(key, /* write= */ false);
    Item item = readItem(source);
    if (access != null) {
      access.recordLookup(item != null);
    }
    if (item == null) {
      return null;
    }
    int valueBytes =
        source.lacksValue() && !source.isPatched() ? source.omittedValueBytes : item.value().size();
    return new ItemSummary(item.type(), valueBytes, expiryOf(source, item));
  }

  @Override
  public void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis) {
    BatchKey target = open(key, /* write= */ true);
    checkSize(countBytes(value));
    Item item =
        isPast(expiresAtMillis)
            ? null
            : new Item(
                type,
                reseeded(type, value),
                toStoredTime(target, type, expiresAtMillis, /* isReplaced= */ true));
    workspace.writes.replace(target, item, 0);
  }

  /** Gives a stream a new {@link StreamFingerprint}, and returns any other value as it is. */
  private ByteString reseeded(KeyType type, ByteString value) {
    return type.hasFingerprint() && seedsStreams()
        ? StreamFingerprint.reseed(type, value, newStamp())
        : value;
  }

  @Override
  public final boolean seedsStreams() {
    return workspace.context.hasMarks();
  }

  /** Buffers a SET that reads neither the key nor the clock: its TTL counts from the commit. */
  void put(ByteString key, PlainSet set) {
    workspace.writes.replace(
        open(key, /* write= */ true), new Item(KeyType.STRING, set.value(), 0), set.ttlMillis());
  }

  /** Sets the value, and keeps the expiry and the parts. */
  @Override
  public void update(ByteString key, KeyType type, ByteString value) {
    BatchKey target = open(key, /* write= */ true);
    checkSize(countBytes(value));
    Item old = readItem(target);
    if (old != null && old.type() != type) {
      throw CommandError.wrongType();
    }
    workspace.writes.change(
        target,
        new Item(type, value, old == null ? 0 : old.expiresAtMillis()),
        /* valueChanged= */ true);
  }

  @Override
  public void expire(ByteString key, long expiresAtMillis) {
    BatchKey target = open(key, /* write= */ true);
    Item old = readItem(target);
    if (old == null) {
      return;
    }
    if (isPast(expiresAtMillis)) {
      workspace.writes.replace(target, null, 0);
    } else {
      boolean reseeds = old.type().hasFingerprint() && seedsStreams() && requireValue(target);
      ByteString value = reseeds ? reseeded(old.type(), old.value()) : old.value();
      workspace.writes.change(
          target,
          new Item(old.type(), value, toStoredTime(target, old.type(), expiresAtMillis)),
          /* valueChanged= */ reseeds);
    }
  }

  @Override
  public boolean expireAfterCommit(ByteString key, long ttlMillis) {
    // A later command that needs the clock makes the batch read the skipped keys and run again, so
    // it sees an exact time. A long-running job might repeat only that command.
    if (!workspace.reads.hasSkippedKeys() || workspace.tier.isLongRunning()) {
      return false;
    }
    BatchKey target = open(key, /* write= */ false);
    Item item = target.isRead() ? null : target.current();
    if (item == null || item.type() != KeyType.STRING) {
      return false;
    }
    put(key, new PlainSet(item.value(), ttlMillis));
    return true;
  }

  @Override
  public boolean delete(ByteString key) {
    BatchKey target = open(key, /* write= */ true);
    boolean present = readItem(target) != null;
    if (present) {
      workspace.writes.replace(target, null, 0);
    }
    return present;
  }

  /** Deletes the key without reading it. */
  void deleteBlindly(ByteString key) {
    workspace.writes.replace(open(key, /* write= */ true), null, 0);
  }

  private boolean isPast(long expiresAtMillis) {
    return expiresAtMillis != 0 && expiresAtMillis <= now();
  }

  private void checkSize(ByteString value) {
    int max = workspace.context.maxValueBytes.getAsInt();
    if (value.size() > max) {
      throw new LimitExceeded(RedisLimit.VALUE_SIZE, valueSizes().stringTooLong());
    }
  }

  // ---- parts ----

  @Override
  public @Nullable ByteString part(ByteString key, long number) {
    BatchKey owner = open(key, /* write= */ false);
    readItem(owner);
    ByteString part = loadedPart(owner, number);
    return part == null ? requestPart(owner, number) : countBytes(part);
  }

  @Override
  public @Nullable ByteString part(ByteString key, long number, long stamp) {
    BatchKey owner = open(key, /* write= */ false);
    readItem(owner);
    ByteString part = loadedPart(owner, number);
    if (part == null) {
      part = cachedPart(owner, number, stamp);
      return part == null ? requestPart(owner, number) : countBytes(part);
    }
    if (!PageCache.hasStamp(part, stamp)) {
      // The key changed between the reads of the parent page and this page, so the batch restarts.
      throw StaleRead.INSTANCE;
    }
    return countBytes(part);
  }

  @Override
  public void discountRead(int bytes) {
    if (access != null) {
      access.countBytes(-bytes);
    }
  }

  private ByteString countBytes(ByteString bytes) {
    if (access != null) {
      access.countBytes(bytes.size());
    }
    return bytes;
  }

  private @Nullable ByteString requestPart(BatchKey owner, long number) {
    workspace.reads.request(partSource(owner), number);
    workspace.recordMiss();
    return null;
  }

  /** Returns the part as this run has written it, or else as read, or null if it is not loaded. */
  private static @Nullable ByteString loadedPart(BatchKey owner, long number) {
    BatchKey.Version version = owner.version;
    if (version != null) {
      Map<Long, BatchKey.Edit> edits = version.edits();
      BatchKey.Edit edit = edits == null ? null : edits.get(number);
      if (edit != null) {
        return edit.after();
      }
    }
    BatchKey stored = owner.partsOwner();
    return stored == null ? ByteString.EMPTY : stored.parts.get(number);
  }

  /** Returns the key to read unloaded parts from, which is not {@code owner} after a copy. */
  private static BatchKey partSource(BatchKey owner) {
    return Objects.requireNonNull(owner.partsOwner());
  }

  private @Nullable ByteString cachedPart(BatchKey owner, long number, long stamp) {
    return workspace.context.pageCache.get(partSource(owner).name, number, stamp);
  }

  /**
   * Lets a large job wait for an unloaded part instead of being rerun. The {@code window} supplies
   * the part numbers to load: this one, and those needed next.
   */
  @Override
  public void streamParts(ByteString key, long number, long stamp, Supplier<List<Long>> window) {
    BatchKey owner = open(key, /* write= */ false);
    if (workspace.lockingReader != null
        && loadedPart(owner, number) == null
        && cachedPart(owner, number, stamp) == null) {
      workspace.lockingReader.awaitPages(partSource(owner), window.get());
    }
  }

  /**
   * Copies a collection without reading its parts until the commit. Returns false, without copying,
   * unless the job is large.
   */
  @Override
  public boolean copyLazily(ByteString key, Item item, KeyView target, ByteString targetKey) {
    if (workspace.lockingReader == null || !(target instanceof DatabaseView view)) {
      return false;
    }
    workspace.writes.copy(
        open(key, /* write= */ false),
        view.open(targetKey, /* write= */ true),
        new Item(item.type(), reseeded(item.type(), item.value()), 0));
    return true;
  }

  @Override
  public JobLimits limits() {
    return workspace.memory == null ? CACHED_RUN : workspace.memory;
  }

  @Override
  public void prefetchPart(ByteString key, long number) {
    BatchKey owner = open(key, /* write= */ false);
    if (loadedPart(owner, number) == null) {
      workspace.reads.request(partSource(owner), number);
    }
  }

  @Override
  public void prefetchPart(ByteString key, long number, long stamp) {
    BatchKey owner = open(key, /* write= */ false);
    if (loadedPart(owner, number) == null && cachedPart(owner, number, stamp) == null) {
      workspace.reads.request(partSource(owner), number);
    }
  }

  @Override
  public void putPart(ByteString key, long number, ByteString before, ByteString after) {
    BatchKey owner = open(key, /* write= */ true);
    int max = TxnLimits.maxPartBytes(TxnLimits.MAX_BYTES);
    if (after.size() > max) {
      throw new LimitExceeded(
          RedisLimit.VALUE_SIZE,
          "ERR an element may have at most " + max + " bytes with its field");
    }
    readItem(owner);
    workspace.writes.edit(owner, number, before, countBytes(after));
  }

  @Override
  public void deletePart(ByteString key, long number) {
    putPart(key, number, ByteString.EMPTY, ByteString.EMPTY);
  }

  @Override
  public boolean offerDecoded(ByteString part, Object decoded) {
    workspace.decodedParts.add(part, decoded);
    return true;
  }

  @Override
  public @Nullable Object takeDecoded(ByteString part) {
    return workspace.decodedParts.take(part);
  }

  @Override
  public ValueSizes valueSizes() {
    return workspace.context.valueSizes();
  }

  @Override
  public long newStamp() {
    return workspace.stamps.nextLong();
  }

  @Override
  public long now() {
    return workspace.now();
  }
}
