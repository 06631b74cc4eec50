package dev.flotilla.redis.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaRules;
import dev.flotilla.common.operation.QuotaUsage;
import dev.flotilla.common.size.KeyBytes;
import dev.flotilla.proto.kv.v1.QuotaGrowth;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how much data one job (a command, a MULTI or a script) adds, and decides whether a full
 * storage quota (a size limit on a key prefix) rejects it.
 *
 * <p>A job that adds no bytes is always accepted. A job that also removes something may add bytes
 * until the quota is <i>overfull</i>, at 1.5 times its limit. A {@linkplain #isWorkerStep worker's
 * step} may add bytes up to the quota's {@linkplain QuotaUsage#isAtCeiling ceiling}, so that a
 * queue drains while its producers are rejected. Steps need that bound too, because nothing in one
 * step tells a task that finishes from one that is retried for ever.
 */
public final class JobGrowth {
  /** The categories in Redis's manual whose commands remove whole keys rather than elements. */
  private static final Set<CommandGroup> WHOLE_KEY_GROUPS =
      EnumSet.of(CommandGroup.GENERIC, CommandGroup.STRING, CommandGroup.SERVER);

  /** A lock is a string with a TTL, and of at most this size. */
  private static final int MAX_LOCK_BYTES = 256;

  private boolean hasRemovals;

  /** The collections from which a command has removed elements. */
  private final Set<ByteString> shortened = new LinkedHashSet<>();

  /** The streams whose consumer groups have changed. */
  private final Set<ByteString> consumedStreams = new LinkedHashSet<>();

  /** The storage overhead that reordering has added to each key, as by splitting a page. */
  private final Map<ByteString, Long> reorderedBytes = new LinkedHashMap<>();

  private boolean releasesLock;

  /** Whether the job has run a command on a list or a sorted set, even one without effect. */
  private boolean usesQueue;

  /** The changes, indexed by the quota's key prefix and then by key. */
  private final Map<ByteString, Map<ByteString, Change>> changes = new LinkedHashMap<>();

  /** The job's net change to one key. Negative numbers mean that it removed more than it added. */
  private record Change(@Nullable Item after, long keys, long bytes, long elements) {
    /** Returns whether the change can neither have enqueued a task nor stored a plain value. */
    boolean isBookkeeping() {
      return after == null
          || bytes <= 0
          || isLock(after)
          || (!after.type().isString() && after.type().waiterKind() == KeyType.WaiterKind.NOBODY);
    }
  }

  public void recordCommand(CommandSpec command) {
    usesQueue |= command.group() == CommandGroup.LIST || command.group() == CommandGroup.SORTED_SET;
  }

  /** Records the effect on a key of a command that can free space. A null item is absent. */
  public void recordRemoval(
      CommandSpec command, ByteString key, @Nullable Item before, @Nullable Item after) {
    if (Objects.equals(valueOf(before), valueOf(after))) {
      return;
    }
    // Setting a field's TTL removes nothing, so it must not permit growth by the rest of the job.
    hasRemovals |= command.group() != CommandGroup.HASH || lengthOf(after) < lengthOf(before);
    releasesLock |= after == null && isLock(before);
    if (before == null || WHOLE_KEY_GROUPS.contains(command.group())) {
      return;
    }
    long removed = lengthOf(before) - lengthOf(after);
    if (removed > 0) {
      shortened.add(key);
    } else if (removed == 0 && command.group() == CommandGroup.STREAM) {
      consumedStreams.add(key);
    } else if (removed == 0) {
      reorderedBytes.merge(key, bytesOf(after) - bytesOf(before), Long::sum);
    }
  }

  /** Returns whether the job has removed anything, so that only an overfull quota rejects it. */
  public boolean hasRemovals() {
    return hasRemovals;
  }

  /**
   * Records the job's net change to a key under the full quota with the given prefix. {@code
   * unreadBytes} is the size of a large string that was not loaded into {@code before}.
   */
  public void add(
      ByteString prefix,
      ByteString key,
      @Nullable Item before,
      long unreadBytes,
      @Nullable Item after) {
    long keys = (after == null ? 0 : 1) - (before == null ? 0 : 1);
    long bytes = bytesOf(after) - bytesOf(before) - unreadBytes;
    changes
        .computeIfAbsent(prefix, _ -> new LinkedHashMap<>())
        .put(key, new Change(after, keys, bytes, lengthOf(after) - lengthOf(before)));
  }

  /** Returns the prefix of the first quota that rejects the job, or null if it is accepted. */
  public @Nullable ByteString rejectingQuota(Predicate<ByteString> isAtCeiling) {
    for (var quota : changes.entrySet()) {
      Map<ByteString, Change> keyChanges = quota.getValue();
      QuotaGrowth growth = sumOf(keyChanges);
      if (QuotaRules.addsBytes(growth) && !QuotaRules.onlyRenames(growth)) {
        boolean mayGrow = isWorkerStep(keyChanges) || onlyReorders(keyChanges.keySet(), growth);
        if (!mayGrow || isAtCeiling.test(quota.getKey())) {
          return quota.getKey();
        }
      }
    }
    return null;
  }

  private static QuotaGrowth sumOf(Map<ByteString, Change> keyChanges) {
    QuotaGrowth.Builder sum = QuotaGrowth.newBuilder();
    keyChanges.forEach((key, change) ->
        sum.setKeys(sum.getKeys() + change.keys)
            .setNameBytes(sum.getNameBytes() + change.keys * key.size())
            .setContentBytes(sum.getContentBytes() + change.bytes));
    return sum.build();
  }

  private boolean onlyReorders(Set<ByteString> keys, QuotaGrowth growth) {
    long overhead = keys.stream().mapToLong(key -> reorderedBytes.getOrDefault(key, 0L)).sum();
    return growth.getNameBytes() + growth.getContentBytes() <= overhead;
  }

  /**
   * Returns whether the job takes from a queue, or uses one under a lock and enqueues nothing.
   * Workers do the latter to claim a task that they have popped, and to find those of dead workers.
   */
  private boolean isWorkerStep(Map<ByteString, Change> keyChanges) {
    return keyChanges.entrySet().stream().anyMatch(e -> takesFrom(e.getKey(), e.getValue()))
        || (usesQueue
            && keyChanges.values().stream().anyMatch(change -> isLock(change.after))
            && keyChanges.values().stream().allMatch(Change::isBookkeeping));
  }

  private boolean takesFrom(ByteString key, Change change) {
    // A producer that pushes and trims leaves its list as long as it was. So does a worker that
    // puts one task back and takes the next, but that worker releases the first task's lock.
    return (shortened.contains(key) && (change.elements < 0 || releasesLock))
        || (consumedStreams.contains(key) && change.elements <= 0);
  }

  private static boolean isLock(@Nullable Item item) {
    return item != null
        && item.type() == KeyType.STRING
        && item.expiresAtMillis() != 0
        && item.value().size() <= MAX_LOCK_BYTES;
  }

  private static @Nullable ByteString valueOf(@Nullable Item item) {
    return item == null ? null : item.value();
  }

  private static long bytesOf(@Nullable Item item) {
    return item == null ? 0 : KeyBytes.of(ByteString.EMPTY, item.type().storedType(), item.value());
  }

  private static long lengthOf(@Nullable Item item) {
    try {
      return item == null || item.type().isString() ? 0 : StoredCollection.sizeOf(item);
    } catch (CommandError unreadable) {
      return 0; // a job may replace a key that a later release has written
    }
  }
}
