package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.operation.QuotaUsage;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.batch.FullQuotas.QuotaState;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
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

/**
 * Checks each job in a {@link BatchRun} against the {@link FullQuotas}, and rejects the jobs that
 * add data according to {@link JobGrowth}. A full quota admits any job that also removes data. An
 * overfull quota does not make that exception.
 */
final class QuotaChecker {
  static final QuotaChecker NONE = new QuotaChecker(Map.of());

  private final Map<ByteString, QuotaState> fullQuotas;

  /** The number of jobs that each quota has rejected, by key prefix. */
  private final Map<ByteString, Integer> rejectedJobs = new LinkedHashMap<>();

  private final Map<Integer, JobGrowth> growthByJob = new HashMap<>();

  private QuotaChecker(Map<ByteString, QuotaState> fullQuotas) {
    this.fullQuotas = fullQuotas;
  }

  /** Returns a checker for the given full quotas, which are indexed by key prefix. */
  static QuotaChecker of(Map<ByteString, QuotaState> fullQuotas) {
    return fullQuotas.isEmpty() ? NONE : new QuotaChecker(fullQuotas);
  }

  /**
   * Records what a command has removed, and must be called after each command. Only commands
   * flagged {@code ALLOWED_ON_FULL_DISK} count: writes that are not expected to add data, such as
   * DEL, LPOP and LMOVE. If an XADD that also trims its stream counted as a removal, a full quota
   * would admit it however much it adds.
   */
  void recordCommand(CommandSpec command, BatchWorkspace workspace, WriteBuffer.Savepoint start) {
    if (fullQuotas.isEmpty()) {
      return;
    }
    JobGrowth growth = growthByJob.computeIfAbsent(workspace.job, _ -> new JobGrowth());
    growth.recordCommand(command);
    if (command.has(CommandFlag.ALLOWED_ON_FULL_DISK)) {
      workspace.writes.forEachChange(
          start,
          (key, before) -> {
            // A change of an internal key, as by SCRIPT LOAD, removes no data.
            if (RedisKeys.ALL_DATABASES.contains(key.name)) {
              growth.recordRemoval(
                  command, key.name, itemOf(key, before), itemOf(key, key.version));
            }
          });
    }
  }

  private static @Nullable Item itemOf(BatchKey key, BatchKey.@Nullable Version version) {
    if (version == null || !version.valueChanged()) {
      return key.stored;
    }
    // The commit converts a TTL to an expiry time. Here it matters only that the key expires.
    Item item = version.item();
    return item == null || version.ttlMillis() == 0
        ? item
        : new Item(item.type(), item.value(), Long.MAX_VALUE);
  }

  /** Must be called after each job. Throws {@link LimitExceeded} if a quota rejects it. */
  void checkJob(BatchWorkspace workspace, WriteBuffer.Savepoint start) {
    if (fullQuotas.isEmpty()) {
      return;
    }
    JobGrowth growth =
        Objects.requireNonNullElseGet(growthByJob.remove(workspace.job), JobGrowth::new);
    workspace.writes.forEachChange(
        start,
        (key, before) -> {
          ByteString prefix = fullQuotaPrefixOf(key.name);
          // Internal keys, such as stored scripts, do not count as the job's growth.
          if (prefix != null
              && RedisKeys.ALL_DATABASES.contains(key.name)
              && (!growth.hasRemovals() || fullQuotas.get(prefix) == QuotaState.OVERFULL)) {
            long unread =
                unreadBytes(workspace, key, before) - unreadBytes(workspace, key, key.version);
            growth.add(prefix, key.name, itemOf(key, before), unread, itemOf(key, key.version));
          }
        });
    ByteString rejectingQuota =
        growth.rejectingQuota(prefix -> {
          QuotaUsage usage = workspace.context.largeJobOptions.quotaUsage().get().get(prefix);
          return usage != null && usage.isAtCeiling();
        });
    if (rejectingQuota != null) {
      rejectedJobs.merge(rejectingQuota, 1, Integer::sum);
      throw LimitExceeded.ofQuota(EngineErrors.outOfMemory(QuotaLimits.reason(rejectingQuota)));
    }
  }

  /**
   * Returns the size of the stored value if the key was fetched without it, or 0 if the given
   * uncommitted version has replaced the value. If the size is needed but the key has not been
   * fetched, this run is discarded, and repeated after fetching the key.
   */
  private static long unreadBytes(
      BatchWorkspace workspace, BatchKey key, BatchKey.@Nullable Version version) {
    if (version != null && version.valueChanged()) {
      return 0;
    }
    workspace.requireLoaded(key);
    return key.omittedValueBytes;
  }

  private @Nullable ByteString fullQuotaPrefixOf(ByteString name) {
    for (ByteString prefix : fullQuotas.keySet()) {
      if (name.startsWith(prefix)) {
        return prefix;
      }
    }
    return null;
  }

  /**
   * Flags the operations under full quotas as admitted by {@link #checkJob}. The Raft groups
   * enforce quotas too, and could otherwise reject them.
   */
  void markChecked(List<Command> ops) {
    if (!fullQuotas.isEmpty()) {
      ops.replaceAll(op -> {
        ByteString prefix = fullQuotaPrefixOf(CommandOperation.of(op).key(op));
        // Under a quota that is full but not overfull, the check is lenient: it allows growth in
        // exchange for a removal. The operation is flagged as such, and the group rejects it
        // if the quota is overfull by then.
        boolean lenient = prefix != null && fullQuotas.get(prefix) == QuotaState.FULL;
        return prefix == null
            ? op
            : op.toBuilder().setPassesQuota(true).setReliesOnRemoval(lenient).build();
      });
    }
  }

  /** Reports the rejections to the metrics. Call this method once the run's replies are final. */
  void report(EngineEvents events) {
    rejectedJobs.forEach(events::refusedForQuota);
  }
}
