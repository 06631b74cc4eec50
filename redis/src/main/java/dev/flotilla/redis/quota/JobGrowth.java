package dev.flotilla.redis.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaRules;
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
import org.jspecify.annotations.Nullable;

/**
 * Tracks how much data one job (a command, a MULTI or a script) adds, and decides whether a full
 * storage quota (a size limit on a key prefix) rejects it. The rules let the workers of a task
 * queue keep draining it while producers are rejected.
 *
 * <p>A job that adds no bytes is always accepted. So is a job that consumes from a queue under the
 * quota, whatever else it stores: producers are rejected, so the amount to consume is finite. Any
 * other removal, such as trimming a list after pushing to it, can be repeated indefinitely. Such a
 * removal therefore permits growth only until the quota is <i>overfull</i> (at 1.5 times its
 * limit).
 *
 * <p>Moving elements around a cycle of queues ({@link QueueFlows}) can also be repeated
 * indefinitely. But retrying a failed task is such a cycle, so a move within a cycle may still add
 * a little data per element, for the worker's bookkeeping.
 */
public final class JobGrowth {
  /** The categories in Redis's manual whose commands remove whole keys rather than elements. */
  private static final Set<CommandGroup> WHOLE_KEY_GROUPS =
      EnumSet.of(CommandGroup.GENERIC, CommandGroup.STRING, CommandGroup.SERVER);

  /** The bytes that a job may add for each element that it moves within a cycle of queues. */
  private static final int BOOKKEEPING_BYTES = 2 << 10;

  /** The maximum number of source queues examined per job, because each costs a graph search. */
  private static final int MAX_SOURCES = 16;

  private static final int MAX_LOCK_BYTES = 256;

  private boolean hasRemovals;

  /** The collections from which a command has removed elements. */
  private final Set<ByteString> shortened = new LinkedHashSet<>();

  /** The streams whose consumer groups have changed. */
  private final Set<ByteString> consumedStreams = new LinkedHashSet<>();

  /** The storage overhead that reordering has added to each key, as by splitting a page. */
  private final Map<ByteString, Long> reorderedBytes = new LinkedHashMap<>();

  /** Whether the job has deleted a short string with a TTL, as a worker releases a task's lock. */
  private boolean releasesLock;

  /** The changes, indexed by the quota's key prefix and then by key. */
  private final Map<ByteString, Map<ByteString, Change>> changes = new LinkedHashMap<>();

  /** The job's net change to one key. Negative numbers mean that it removed more than it added. */
  private record Change(@Nullable Item after, long keys, long bytes, long elements) {
    /** Returns whether the key is a string that has grown and is neither a lock nor a counter. */
    boolean storesValue() {
      return bytes > 0
          && after != null
          && after.type().isString()
          && !isLock(after)
          && (after.value().size() > MAX_LOCK_BYTES
              || !after.value().toStringUtf8().matches("\\d{1,19}"));
    }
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
    long bytes =
        bytesOf(after) - bytesOf(before) - unreadBytes - reorderedBytes.getOrDefault(key, 0L);
    changes
        .computeIfAbsent(prefix, _ -> new LinkedHashMap<>())
        .put(key, new Change(after, keys, bytes, lengthOf(after) - lengthOf(before)));
  }

  /** Returns the prefix of the first quota that rejects the job, or null if it is accepted. */
  public @Nullable ByteString rejectingQuota(QueueFlows flows) {
    for (var quota : changes.entrySet()) {
      Map<ByteString, Change> keyChanges = quota.getValue();
      exemptRecovery(keyChanges);
      QuotaGrowth growth = sumOf(keyChanges);
      // isWorkerStep comes first, because it must also record the moves that add no bytes.
      if (!isWorkerStep(keyChanges, growth, flows)
          && QuotaRules.addsBytes(growth)
          && !QuotaRules.onlyRenames(growth)) {
        return quota.getKey();
      }
    }
    return null;
  }

  private static void exemptRecovery(Map<ByteString, Change> keyChanges) {
    RecoveryKeys.guardedBy(
            keyChanges.entrySet().stream()
                .filter(entry -> isLock(entry.getValue().after))
                .map(Map.Entry::getKey))
        .forEach(keyChanges::remove);
  }

  private static QuotaGrowth sumOf(Map<ByteString, Change> keyChanges) {
    QuotaGrowth.Builder sum = QuotaGrowth.newBuilder();
    keyChanges.forEach((key, change) ->
        sum.setKeys(sum.getKeys() + change.keys)
            .setNameBytes(sum.getNameBytes() + change.keys * key.size())
            .setContentBytes(sum.getContentBytes() + change.bytes));
    return sum.build();
  }

  /** Returns whether the job drains a queue, or adds only bookkeeping data within a cycle. */
  private boolean isWorkerStep(
      Map<ByteString, Change> keyChanges, QuotaGrowth growth, QueueFlows flows) {
    Set<ByteString> targets = new LinkedHashSet<>();
    keyChanges.forEach((key, change) -> {
      if (change.elements > 0 || (change.elements == 0 && shortened.contains(key))) {
        targets.add(key);
      }
    });
    boolean drains = false;
    int sources = 0;
    long allowedBytes = 0;
    for (var entry : keyChanges.entrySet()) {
      Change change = entry.getValue();
      boolean isShorter = change.elements < 0 && shortened.contains(entry.getKey());
      if ((isShorter || consumedStreams.contains(entry.getKey())) && sources++ < MAX_SOURCES) {
        drains |= !flows.addAndFindCycle(entry.getKey(), targets);
      }
      if (isShorter) {
        // The changes are negative, so this raises the allowance. The removed bytes count twice,
        // because the elements may move to a sorted set, which stores each in two trees.
        allowedBytes -= BOOKKEEPING_BYTES * change.elements + 2 * change.bytes;
      }
    }
    // A worker that ends an attempt at a task stores a result or a stack trace of any size.
    boolean endsAttempt = releasesLock && shortened.stream().anyMatch(keyChanges::containsKey);
    boolean fits = endsAttempt || growth.getNameBytes() + growth.getContentBytes() <= allowedBytes;
    return drains || (fits && keyChanges.values().stream().noneMatch(Change::storesValue));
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
