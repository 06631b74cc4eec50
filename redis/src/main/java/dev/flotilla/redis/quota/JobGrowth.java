package dev.flotilla.redis.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.QuotaGrowth;
import dev.flotilla.proto.operation.QuotaRules;
import dev.flotilla.proto.size.KeyBytes;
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
 * Decides whether full quotas refuse one job: a command, a MULTI or a script.
 *
 * <p>A job that adds no bytes always passes. So does a job that consumes a queue under the quota,
 * whatever it stores besides: producers are refused, so there is only so much to consume. Any other
 * removal, such as trimming a list after pushing to it, can be repeated for ever. It therefore
 * excuses growth only until the quota is overfull.
 *
 * <p>A move on a cycle of queues ({@link QueueFlows}) can be repeated for ever too. But any queue
 * that retries its jobs has such a cycle, so this move may still add a worker's bookkeeping.
 */
public final class JobGrowth {
  /** The groups whose commands remove whole keys rather than elements. */
  private static final Set<CommandGroup> ON_WHOLE_KEYS =
      EnumSet.of(CommandGroup.GENERIC, CommandGroup.STRING, CommandGroup.SERVER);

  /** What a job may add for each element that it moves on a cycle. */
  private static final int BOOKKEEPING_BYTES = 2 << 10;

  /** Each source costs a search, so further sources of a job are not followed. */
  private static final int MAX_SOURCES = 16;

  private static final int MAX_LOCK_BYTES = 256;
  private static final ByteString STALLED_CHECK = ByteString.copyFromUtf8(":stalled-check");

  private boolean removes;

  /** The collections out of which a command has taken elements. */
  private final Set<ByteString> shortened = new LinkedHashSet<>();

  /** The streams whose consumer groups have changed. */
  private final Set<ByteString> consumedStreams = new LinkedHashSet<>();

  /** By key, the overhead that reordering has added, as when rotating a list splits a page. */
  private final Map<ByteString, Long> reorderedBytes = new LinkedHashMap<>();

  /** Whether the job has deleted a string with a TTL, as a worker does with the lock of its job. */
  private boolean releasesLock;

  /** By the prefix of the quota, and then by key. */
  private final Map<ByteString, Map<ByteString, Change>> changes = new LinkedHashMap<>();

  /** What the whole job has added to one key. The numbers are negative if it has removed more. */
  private record Change(@Nullable Item after, long keys, long bytes, long elements) {
    /** Whether a string has grown that is neither a lock nor a counter. */
    boolean storesValue() {
      return bytes > 0
          && after != null
          && after.type() == KeyType.STRING
          && !isLock(after)
          && (after.value().size() > MAX_LOCK_BYTES
              || !after.value().toStringUtf8().matches("\\d{1,19}"));
    }
  }

  /** Records what a command that makes room has done to a key. Null stands for an absent key. */
  public void noteRemoval(
      CommandSpec command, ByteString key, @Nullable Item before, @Nullable Item after) {
    if (Objects.equals(valueOf(before), valueOf(after))) {
      return;
    }
    // A field's new deadline removes nothing, so it must not excuse the rest of its job.
    removes |= command.group() != CommandGroup.HASH || lengthOf(after) < lengthOf(before);
    releasesLock |= after == null && isLock(before);
    if (before == null || ON_WHOLE_KEYS.contains(command.group())) {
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

  /** Whether the job has removed any key or element, which is enough unless a quota is overfull. */
  public boolean removes() {
    return removes;
  }

  /**
   * Records what the whole job has done to a key under the full quota with this prefix.
   *
   * @param unreadBytes of a large string that {@code before} stands for without holding it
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

  /** The prefix of the first quota that refuses the job; null if the job passes. */
  public @Nullable ByteString refusingQuota(QueueFlows flows) {
    for (var quota : changes.entrySet()) {
      Map<ByteString, Change> counted = quota.getValue();
      removeStalledCheck(counted);
      QuotaGrowth growth = sumOf(counted);
      // The flows must also learn of the moves that add nothing.
      if (!isWorkerStep(counted, growth, flows)
          && QuotaRules.addsBytes(growth)
          && !QuotaRules.onlyRenames(growth)) {
        return quota.getKey();
      }
    }
    return null;
  }

  /**
   * Bull and BullMQ recover the jobs of dead workers with a script that takes a lock, and copies
   * the IDs of the active jobs into a set. Only the two names tell that from a producer's write.
   */
  private static void removeStalledCheck(Map<ByteString, Change> counted) {
    counted.entrySet().stream()
        .filter(each -> each.getKey().endsWith(STALLED_CHECK) && isLock(each.getValue().after))
        .map(Map.Entry::getKey)
        .findFirst()
        .ifPresent(lock -> {
          counted.remove(lock);
          counted.remove(lock.substring(0, lock.size() - "-check".length()));
        });
  }

  private static QuotaGrowth sumOf(Map<ByteString, Change> counted) {
    QuotaGrowth.Builder sum = QuotaGrowth.newBuilder();
    counted.forEach((key, change) ->
        sum.setKeys(sum.getKeys() + change.keys)
            .setNameBytes(sum.getNameBytes() + change.keys * key.size())
            .setContentBytes(sum.getContentBytes() + change.bytes));
    return sum.build();
  }

  /**
   * Whether the job drains a queue, or adds only bookkeeping while it moves elements on a cycle.
   */
  private boolean isWorkerStep(
      Map<ByteString, Change> counted, QuotaGrowth growth, QueueFlows flows) {
    Set<ByteString> targets = new LinkedHashSet<>();
    counted.forEach((key, change) -> {
      if (change.elements > 0 || (change.elements == 0 && shortened.contains(key))) {
        targets.add(key);
      }
    });
    boolean drains = false;
    int sources = 0;
    long allowedBytes = 0;
    for (var each : counted.entrySet()) {
      Change change = each.getValue();
      boolean isShorter = change.elements < 0 && shortened.contains(each.getKey());
      if ((isShorter || consumedStreams.contains(each.getKey())) && sources++ < MAX_SOURCES) {
        drains |= !flows.addAndFindCycle(each.getKey(), targets);
      }
      if (isShorter) {
        // An element doubles in a sorted set, which stores it in two trees.
        allowedBytes -= BOOKKEEPING_BYTES * change.elements + 2 * change.bytes;
      }
    }
    // The end of an attempt stores a result or a stack trace, which may have any size.
    boolean endsAttempt = releasesLock && shortened.stream().anyMatch(counted::containsKey);
    boolean fits = endsAttempt || growth.getNameBytes() + growth.getContentBytes() <= allowedBytes;
    return drains || (fits && counted.values().stream().noneMatch(Change::storesValue));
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
    return item == null ? 0 : KeyBytes.of(ByteString.EMPTY, item.type().stored(), item.value());
  }

  private static long lengthOf(@Nullable Item item) {
    try {
      return item == null || item.type() == KeyType.STRING ? 0 : StoredCollection.sizeOf(item);
    } catch (CommandError unreadable) {
      return 0; // a job may replace a key that a later release has written
    }
  }
}
