package dev.flotilla.redis.job;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.ScriptOutput;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.waiting.Waiter;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The atomic unit of Redis work: one command, or a whole MULTI block. A job waits in a {@linkplain
 * dev.flotilla.redis.lane lane}, and runs optimistically as part of a batch, possibly several
 * times. A job that exceeds a batch's size or memory limits runs again as a {@link
 * dev.flotilla.redis.batch.LargeJob}, which locks its keys.
 */
public final class Job implements Waiter.Run {
  /** A job with more arguments would block the event loop for too long. */
  private static final int MAX_ARGUMENTS_ON_LOOP = 4096;

  private static final int ARGUMENT_OVERHEAD_BYTES = 48;
  private static final int COMMAND_OVERHEAD_BYTES = 96;

  public final JobSource source;

  public final List<Invocation> commands;
  public final int database;

  /** The {@link WatchedVersion} of each key that a MULTI watches, or null for a single command. */
  public final @Nullable Map<ByteString, Long> watched;

  /**
   * The keys that the job declares (watches or names in its arguments), with their database prefix.
   * A script may also access undeclared keys.
   */
  public final List<ByteString> keys;

  public final long bytes;
  public final boolean runsScript;
  private final int argumentCount;
  private final boolean mayWrite;
  private final Consumer<JobResult> onResult;

  /** While the job is in a lane, the assignments of its {@link #keys}, and of contended others. */
  public List<Assignment> assignments = List.of();

  /**
   * The keys that earlier jobs have occupied continuously since the lane first skipped this job
   * because its keys were busy, or null before that. Once the list is empty, later jobs on this
   * job's keys may no longer overtake it, which prevents starvation.
   */
  public @Nullable List<Assignment> initialBlockers;

  /** The random seed, which gives a command such as SPOP the same numbers in each run. */
  public long seed;

  public ExecutionTier tier;

  /** The memory of this job while it runs as a large job, and otherwise null. */
  public @Nullable JobMemory largeMemory;

  /** The keys that a MULTI or script is known to list, which it locks as a large job. */
  public List<KeyPattern> lockedRanges = List.of();

  /** The result of the latest run. */
  public JobResult result;

  /**
   * Whether the job must stay queued. PUBLISH waits for unfinished subscription changes on its
   * channel, PUBSUB NUMSUB for the other balancers' counts, and a write for blocking commands that
   * are about to wait for its keys.
   */
  public boolean awaitsPrerequisite;

  /** Whether the job runs alone, because a Raft group has rejected a batch that contained it. */
  public boolean isolated;

  /**
   * Whether the job's scripts run without being stored for EVALSHA, because the disk is full or the
   * transaction would have too many keys.
   */
  public boolean skipsScriptStorage;

  /** Whether the job would fit an ordinary commit, and is a large job only for others' sake. */
  public boolean yieldsToOthers;

  public boolean missedCache;

  /** Whether the job repeats a blocking command that has already waited for data. */
  public boolean hasBlocked;

  /** The place in the wait queues of the blocked command that this job repeats, or null. */
  public @Nullable Waiter waiter;

  /** How often a batch has run again to let blocked commands run before this job. */
  public int waiterRounds;

  /** How often a failure has split this job off from the blocked commands of its batch. */
  public int waiterSplits;

  /** Whether a batch of the common lane must not return this job to that lane. */
  public boolean staysApart;

  /**
   * Whether the job is a probe: a trial run that only determines whether its command would block,
   * and discards any writes.
   */
  public boolean isProbe;

  /** Runs whenever the job is found to wait for an outage, so that others should go first. */
  public Runnable onOutage = () -> {};

  /** Whether the job was queued behind a batch that kept failing. */
  public volatile boolean delayed;

  private volatile boolean auditFailed;
  private Set<JobResult.Access> audited = Set.of();
  private Set<String> auditedDeletions = Set.of();
  private long pipelineStart;
  private long commandNumber;

  /** Creates a job. {@code onResult} is called exactly once, on the engine loop. */
  public Job(
      JobSource source,
      List<Invocation> commands,
      int database,
      @Nullable Map<ByteString, Long> watched,
      Consumer<JobResult> onResult) {
    this.source = source;
    this.commands = commands;
    this.database = database;
    this.watched = watched;
    this.onResult = onResult;
    this.result = new JobResult(database);
    if (watched == null) {
      keys = commands.getFirst().keys();
    } else {
      Set<ByteString> all = new LinkedHashSet<>(watched.keySet());
      commands.forEach(command -> all.addAll(command.keys()));
      keys = List.copyOf(all);
    }
    int argumentCount = 0;
    long size = 0;
    boolean script = false;
    boolean writes = false;
    for (Invocation command : commands) {
      argumentCount += command.arguments().size();
      size += command.bytes();
      script |= command.spec().has(CommandFlag.RUNS_SCRIPT);
      writes |= command.writes() || command.spec().has(CommandFlag.MAY_WRITE);
    }
    this.bytes = size;
    this.argumentCount = argumentCount;
    this.runsScript = script;
    this.mayWrite = writes;
    this.tier =
        script || argumentCount > MAX_ARGUMENTS_ON_LOOP
            ? ExecutionTier.SHORT_WORKER
            : ExecutionTier.EVENT_LOOP;
  }

  /**
   * Records the job's position in its pipeline. Once a command is refused (fails in a way that
   * makes the client resend it), the rest of its pipeline must not run: those commands would take
   * effect before the resent one, and twice if the client resends them too. The lanes enforce this,
   * because they may start the next job before the connection learns of the refusal. Both arguments
   * are 1-based sequence numbers of the connection's commands.
   */
  public Job inPipeline(long firstCommand, long ownCommand) {
    pipelineStart = firstCommand;
    commandNumber = ownCommand;
    return this;
  }

  public Job blocking(boolean probe, boolean blockedBefore) {
    isProbe = probe;
    hasBlocked = blockedBefore;
    return this;
  }

  public Job forWaiter(@Nullable Waiter parked) {
    waiter = parked;
    if (parked != null) {
      parked.currentRun = this;
    }
    return this;
  }

  public Job duringOutage(Runnable action) {
    onOutage = action;
    return this;
  }

  /** Records that the job has just missed the read cache, so that its batch skips the lookup. */
  public Job afterCacheMiss() {
    missedCache = true;
    return this;
  }

  private boolean followsRefusal() {
    long refused = source.refusedCommand;
    return pipelineStart <= refused && refused < commandNumber;
  }

  /**
   * Returns whether the job must not be attempted again. One reason is a client that disconnected
   * after a long wait, and has probably resent the command. Thread-safe.
   */
  public boolean isCancelled(boolean batchKeepsFailing) {
    return auditFailed
        || followsRefusal()
        || (source.hasEndedInput() && (batchKeepsFailing || delayed))
        || (source.isClosed() && mayBlock());
  }

  /**
   * Returns whether a running large job must abort. Unlike with {@link #isCancelled}, a disconnect
   * cancels only a blocking command.
   */
  public boolean mustNotCommit() {
    return auditFailed || (source.isClosed() && mayBlock());
  }

  /** Returns the estimated heap size of the arguments. */
  public long heapBytes() {
    return bytes
        + (long) argumentCount * ARGUMENT_OVERHEAD_BYTES
        + (long) commands.size() * COMMAND_OVERHEAD_BYTES;
  }

  /** Returns the size of the arguments that string commands will probably store uncopied. */
  public long stringArgumentBytes() {
    return commands.stream()
        .filter(command -> command.spec().group() == CommandGroup.STRING)
        .mapToLong(Invocation::bytes)
        .sum();
  }

  /**
   * Returns whether the job keeps waiting when its commit times out with an unknown outcome,
   * instead of failing with TIMEOUT. If a pop failed that way but had committed, no client would
   * receive its element. The workers of task-queue libraries also exit after that error.
   */
  public boolean awaitsOutcome() {
    return (watched != null || mayBlock()) && !source.hasEndedInput();
  }

  public boolean needsCluster() {
    return watched != null || commands.getFirst().spec().needsCluster();
  }

  /**
   * Returns whether the job's client sends bulk work. The single commands of many clients do not
   * add up to that, and a worker that waits for many queues pops from only one.
   */
  public boolean isBulk() {
    return !mayBlock() && (source.hasLongPipeline || Demand.isBulk(keys.size(), bytes));
  }

  public boolean runsAlone() {
    return isolated || tier.isLongRunning();
  }

  public boolean isMultiOrScript() {
    return watched != null || runsScript;
  }

  public boolean mayBlock() {
    return watched == null && commands.getFirst().spec().has(CommandFlag.BLOCKING);
  }

  /**
   * Returns whether the job is a probe or a single read-only command. Such a job is normally
   * linearized when its keys are read, so the commit need not validate them.
   */
  public boolean isPlainRead() {
    return isProbe || (!isMultiOrScript() && !commands.getFirst().writes());
  }

  /** Returns whether the job is a single command that overwrites its keys without reading them. */
  public boolean isBlindWrite() {
    return watched == null && commands.getFirst().isBlindWrite();
  }

  public boolean mayWrite() {
    return mayWrite && !isProbe;
  }

  /**
   * Writes the latest run's mass deletions (such as FLUSHDB) and accesses to undeclared keys to the
   * audit log. If logging fails, the job is cancelled.
   */
  public void audit() {
    auditUndeclaredKeys();
    if (result.massDeletions.isEmpty()) {
      return;
    }
    for (String operation : result.massDeletions) {
      if (!auditedDeletions.contains(operation)
          && !commands.getFirst().permissions().auditMassDeletion(operation)) {
        auditFailed = true;
      }
    }
    auditedDeletions = result.massDeletions;
  }

  private void auditUndeclaredKeys() {
    if (result.undeclaredAccesses.isEmpty()) {
      return;
    }
    // A line of the audit log holds a limited number of keys, so list the written ones first.
    Map<String, Set<ByteString>> lines = new LinkedHashMap<>();
    result.undeclaredAccesses.stream()
        .filter(access -> !audited.contains(access))
        .sorted(Comparator.comparing(access -> !access.write()))
        .forEach(
            use -> lines.computeIfAbsent(use.command(), _ -> new LinkedHashSet<>()).add(use.key()));
    audited = result.undeclaredAccesses;
    KeyPermissions permissions = commands.getFirst().permissions();
    auditFailed =
        !lines.entrySet().stream()
            .allMatch(line -> permissions.audit(line.getKey(), List.copyOf(line.getValue())));
  }

  /** Replaces the result of the latest run with the given reply. */
  public void setReply(Reply reply, CommandOutcome outcome) {
    // The run may have taken effect if the outcome is unknown.
    ScriptOutput output = outcome == CommandOutcome.UNKNOWN ? result.scriptOutput : null;
    result = new JobResult(database);
    result.scriptOutput = output;
    result.reply = reply;
    result.outcome = outcome;
  }

  public void failWithLimit(LimitExceeded limit) {
    setReply(limit.reply(), CommandOutcome.ANSWERED);
    result.exceededLimit = limit;
  }

  /**
   * Reports the final run's script output, and the limit that aborted the whole run, or else one
   * that failed only a single command. Rejections by a storage quota are counted separately.
   */
  public void report(EngineEvents events) {
    if (result.scriptOutput != null) {
      events.scriptsEnded(result.scriptOutput);
    }
    LimitExceeded exceeded =
        result.exceededLimit != null ? result.exceededLimit : result.exceededByCommand;
    if (exceeded != null && !exceeded.isQuota()) {
      String command = watched == null ? commands.getFirst().spec().name() : "exec";
      events.limitExceeded(
          exceeded.limit(),
          command,
          keys.isEmpty() ? ByteString.EMPTY : keys.getFirst(),
          exceeded.text());
    }
  }

  /** Delivers the result to the connection. */
  public void complete(PhaseTimer timer) {
    if (commandNumber > 0 && result.endsPipeline(source) && !followsRefusal()) {
      source.refusedCommand = commandNumber;
    }
    result.timer = timer;
    onResult.accept(result);
  }
}
