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
 */
public final class JobGrowth {
  /** The groups whose commands remove whole keys rather than elements. */
  private static final Set<CommandGroup> ON_WHOLE_KEYS =
      EnumSet.of(CommandGroup.GENERIC, CommandGroup.STRING, CommandGroup.SERVER);

  private boolean removes;

  /** The collections out of which a command has taken elements. */
  private final Set<ByteString> shortened = new LinkedHashSet<>();

  /** The streams whose consumer groups have changed. */
  private final Set<ByteString> consumedStreams = new LinkedHashSet<>();

  /** By key, the overhead that reordering has added, as when rotating a list splits a page. */
  private final Map<ByteString, Long> reorderedBytes = new LinkedHashMap<>();

  // By the prefix of the quota.
  private final Map<ByteString, QuotaGrowth> growth = new LinkedHashMap<>();
  private final Set<ByteString> draining = new LinkedHashSet<>();

  /** Records what a command that makes room has done to a key. Null stands for an absent key. */
  public void noteRemoval(
      CommandSpec command, ByteString key, @Nullable Item before, @Nullable Item after) {
    if (Objects.equals(valueOf(before), valueOf(after))) {
      return;
    }
    removes = true;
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
    growth.merge(
        prefix,
        QuotaGrowth.newBuilder()
            .setKeys(keys)
            .setNameBytes(keys * key.size())
            .setContentBytes(bytes)
            .build(),
        QuotaRules::sum);
    if (consumedStreams.contains(key)
        || (shortened.contains(key) && lengthOf(after) < lengthOf(before))) {
      draining.add(prefix);
    }
  }

  /** The prefix of the first quota that refuses the job; null if the job passes. */
  public @Nullable ByteString refusingQuota() {
    for (Map.Entry<ByteString, QuotaGrowth> quota : growth.entrySet()) {
      if (QuotaRules.addsBytes(quota.getValue())
          && !QuotaRules.onlyRenames(quota.getValue())
          && !draining.contains(quota.getKey())) {
        return quota.getKey();
      }
    }
    return null;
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
