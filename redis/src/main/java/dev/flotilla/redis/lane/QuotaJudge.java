package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.proto.operation.QuotaLimits;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.lane.FullQuotas.Fill;
import dev.flotilla.redis.quota.JobGrowth;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisKeys;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Judges the jobs of one run while quotas are full, by the rule of {@link JobGrowth}. */
final class QuotaJudge {
  static final QuotaJudge NONE = new QuotaJudge(Map.of());

  private final Map<ByteString, Fill> full;

  /** How many jobs each quota has refused. */
  private final Map<ByteString, Integer> refused = new LinkedHashMap<>();

  private final Map<Integer, JobGrowth> growthByJob = new HashMap<>();

  private QuotaJudge(Map<ByteString, Fill> full) {
    this.full = full;
  }

  /**
   * @param full the full quotas by prefix
   */
  static QuotaJudge of(Map<ByteString, Fill> full) {
    return full.isEmpty() ? NONE : new QuotaJudge(full);
  }

  /**
   * Call it after each command. One that may add does not count as removing, so that a stream which
   * XADD trims opens no way around a quota.
   */
  void note(CommandSpec command, BatchWorkspace workspace, WriteBuffer.Savepoint start) {
    if (!full.isEmpty() && command.has(CommandFlag.MAKES_ROOM)) {
      JobGrowth growth = growthByJob.computeIfAbsent(workspace.job, _ -> new JobGrowth());
      workspace.writes.forEachChange(
          start,
          (key, before) ->
              growth.noteRemoval(command, key.name, itemOf(key, before), itemOf(key, key.version)));
    }
  }

  private static @Nullable Item itemOf(BatchKey key, BatchKey.@Nullable Version version) {
    if (version == null || !version.valueChanged()) {
      return key.stored;
    }
    // The commit turns a TTL into a deadline. Here it only matters that the key has one.
    Item item = version.item();
    return item == null || version.ttlMillis() == 0
        ? item
        : new Item(item.type(), item.value(), Long.MAX_VALUE);
  }

  /**
   * Call it after each job.
   *
   * @throws LimitExceeded if the job is refused
   */
  void judge(BatchWorkspace workspace, WriteBuffer.Savepoint start) {
    if (full.isEmpty()) {
      return;
    }
    JobGrowth growth =
        Objects.requireNonNullElseGet(growthByJob.remove(workspace.job), JobGrowth::new);
    workspace.writes.forEachChange(
        start,
        (key, before) -> {
          ByteString prefix = fullOver(key.name);
          // Scripts that are stored belong to no caller.
          if (prefix != null
              && RedisKeys.ALL_DATABASES.contains(key.name)
              && (!growth.removes() || full.get(prefix) == Fill.OVERFULL)) {
            long unread =
                unreadBytes(workspace, key, before) - unreadBytes(workspace, key, key.version);
            growth.add(prefix, key.name, itemOf(key, before), unread, itemOf(key, key.version));
          }
        });
    ByteString refusing = growth.refusingQuota(workspace.context.fullQuotas.flows);
    if (refusing != null) {
      refused.merge(refusing, 1, Integer::sum);
      throw new LimitExceeded(EngineErrors.outOfMemory(QuotaLimits.reason(refusing)));
    }
  }

  /** Reads the key if this version is the stored one, and returns what the read has left out. */
  private static long unreadBytes(
      BatchWorkspace workspace, BatchKey key, BatchKey.@Nullable Version version) {
    if (version != null && version.valueChanged()) {
      return 0;
    }
    workspace.need(key);
    return key.leftOutBytes;
  }

  private @Nullable ByteString fullOver(ByteString name) {
    for (ByteString prefix : full.keySet()) {
      if (name.startsWith(prefix)) {
        return prefix;
      }
    }
    return null;
  }

  /** Tells the groups which operations of a commit have been judged. */
  void mark(List<Command> ops, int level) {
    if (!full.isEmpty()) {
      ops.replaceAll(op -> {
        ByteString prefix = fullOver(CommandOperation.of(op).key(op));
        boolean lenient = level >= Levels.V0_6 && prefix != null && full.get(prefix) == Fill.FULL;
        return prefix == null
            ? op
            : op.toBuilder().setPassesQuota(true).setReliesOnRemoval(lenient).build();
      });
    }
  }

  /** Call it once the run's replies are final. */
  void report(EngineEvents events) {
    refused.forEach(events::refusedForQuota);
  }
}
