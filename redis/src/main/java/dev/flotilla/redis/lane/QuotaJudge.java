package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.proto.operation.QuotaLimits;
import dev.flotilla.proto.size.KeyBytes;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Judges the jobs of one run while quotas are full. A job is refused if it adds bytes under one and
 * removes no key or element, so a worker can still take a job from a queue and store its result.
 */
final class QuotaJudge {
  static final QuotaJudge NONE = new QuotaJudge(Set.of());

  private final Set<ByteString> full;

  /** How many jobs each quota has refused. */
  private final Map<ByteString, Integer> refused = new LinkedHashMap<>();

  /** The number of the last job that has removed something. */
  private int removingJob;

  private QuotaJudge(Set<ByteString> full) {
    this.full = full;
  }

  /**
   * @param full the prefixes of the full quotas
   */
  static QuotaJudge of(Set<ByteString> full) {
    return full.isEmpty() ? NONE : new QuotaJudge(full);
  }

  /**
   * Call it after each command. One that may add does not count as removing, so that a stream which
   * XADD trims opens no way around a quota.
   */
  void note(CommandSpec command, Workspace workspace, WriteBuffer.Savepoint start) {
    if (!full.isEmpty() && command.has(CommandFlag.MAKES_ROOM)) {
      workspace.writes.forEachChange(
          start,
          (key, before) -> {
            if (!Objects.equals(valueOf(key, before), valueOf(key, key.version))) {
              removingJob = workspace.job;
            }
          });
    }
  }

  private static @Nullable ByteString valueOf(BatchKey key, BatchKey.@Nullable Version version) {
    Item item = version == null || !version.valueChanged() ? key.stored : version.item();
    return item == null ? null : item.value();
  }

  /**
   * Call it after each job.
   *
   * @throws LimitExceeded if the job is refused
   */
  void judge(Workspace workspace, WriteBuffer.Savepoint start) {
    if (full.isEmpty() || removingJob == workspace.job) {
      return;
    }
    Map<ByteString, Long> added = new LinkedHashMap<>();
    workspace.writes.forEachChange(
        start,
        (key, before) -> {
          ByteString prefix = fullOver(key.name);
          // Scripts that are stored belong to no caller.
          if (prefix != null && RedisKeys.ALL_DATABASES.contains(key.name)) {
            long bytes = bytesOf(workspace, key, key.version) - bytesOf(workspace, key, before);
            added.merge(prefix, bytes, Long::sum);
          }
        });
    added.forEach((prefix, bytes) -> {
      if (bytes > 0) {
        refused.merge(prefix, 1, Integer::sum);
        throw new LimitExceeded(EngineErrors.outOfMemory(QuotaLimits.reason(prefix)));
      }
    });
  }

  private static long bytesOf(
      Workspace workspace, BatchKey key, BatchKey.@Nullable Version version) {
    if (version != null && version.valueChanged()) {
      return bytesOf(key, version.item());
    }
    workspace.need(key);
    return bytesOf(key, key.stored) + key.leftOutBytes;
  }

  private static long bytesOf(BatchKey key, @Nullable Item item) {
    if (item == null) {
      return 0;
    }
    ByteString value = item.value();
    return key.name.size()
        + (item.type() == KeyType.STRING ? value.size() : KeyBytes.ofCollection(value));
  }

  private @Nullable ByteString fullOver(ByteString name) {
    for (ByteString prefix : full) {
      if (name.startsWith(prefix)) {
        return prefix;
      }
    }
    return null;
  }

  /** Tells the groups which operations of a commit have been judged. */
  void mark(List<Command> ops) {
    if (!full.isEmpty()) {
      ops.replaceAll(op ->
          fullOver(CommandOperation.of(op).key(op)) == null
              ? op
              : op.toBuilder().setPassesQuota(true).build());
    }
  }

  /** Call it once the run's replies are final. */
  void report(EngineEvents events) {
    refused.forEach(events::refusedForQuota);
  }
}
