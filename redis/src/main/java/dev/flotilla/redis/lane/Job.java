package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.view.KeyRights;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The unit of work in a lane: one command, or a whole MULTI. */
public final class Job {
  /** A job with more arguments would block the event loop for too long. */
  private static final int MAX_WORDS_ON_LOOP = 4096;

  private static final int ARGUMENT_OVERHEAD_BYTES = 48;
  private static final int COMMAND_OVERHEAD_BYTES = 96;

  final JobSource source;
  final List<Invocation> commands;
  final int database;

  /** The change revisions of the keys that a MULTI watches; null for a single command. */
  final @Nullable Map<ByteString, Long> watched;

  /** The stored names of the declared keys. */
  final List<ByteString> keys;

  final long bytes;
  final boolean runsScript;
  private final int words;
  private final boolean mayWrite;
  private final Consumer<JobResult> onResult;

  /** The lane assignments of {@link #keys}, while the job is in a lane. */
  List<Lane.Assignment> assignments = List.of();

  /** The keys that stalled batches have held ever since the lane first deferred the job. */
  @Nullable List<Lane.Assignment> firstObstacles;

  /** Gives a command such as SPOP the same random numbers in each run. */
  long seed;

  ExecutionTier tier;

  /** The memory that the job may hold as a large transaction. */
  long maxLargeBytes;

  /** The result of the latest run. */
  JobResult result;

  /** Whether the job must stay queued, because something outside the lanes has to finish first. */
  boolean suspended;

  /** Whether the job runs alone, because a group has rejected a batch that it was in. */
  boolean isolated;

  /** Whether the commit omits the job's scripts, because of a full disk or too many keys. */
  boolean storesNoScripts;

  boolean missedCache;
  boolean hasBlocked;

  /** Whether the job only finds out if its command would block, and discards any writes. */
  boolean isProbe;

  /** Whether the job was queued behind a batch that kept failing. */
  volatile boolean delayed;

  private volatile boolean auditFailed;
  private Set<JobResult.Access> audited = Set.of();
  private Set<String> auditedDeletions = Set.of();
  private long pipelineStart;
  private long number;

  /**
   * @param onResult is called once, on the engine loop
   */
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
    int words = 0;
    long size = 0;
    boolean script = false;
    boolean writes = false;
    for (Invocation command : commands) {
      words += command.arguments().size();
      size += command.bytes();
      script |= command.spec().has(CommandFlag.RUNS_SCRIPT);
      writes |= command.writes() || command.spec().has(CommandFlag.MAY_WRITE);
    }
    this.bytes = size;
    this.words = words;
    this.runsScript = script;
    this.mayWrite = writes;
    this.tier = script || words > MAX_WORDS_ON_LOOP ? ExecutionTier.BRIEF : ExecutionTier.LOOP;
  }

  /**
   * Makes the lanes refuse this job if they have refused an earlier one of its pipeline. The
   * session would hear of that too late. Both numbers count the connection's commands from 1.
   */
  public Job inPipeline(long firstCommand, long ownCommand) {
    pipelineStart = firstCommand;
    number = ownCommand;
    return this;
  }

  public Job blocking(boolean probe, boolean blockedBefore) {
    isProbe = probe;
    hasBlocked = blockedBefore;
    return this;
  }

  /** Notes that the cache has just failed to answer the job, so its batch need not ask again. */
  public Job afterCacheMiss() {
    missedCache = true;
    return this;
  }

  private boolean followsRefusal() {
    long refused = source.refusedCommand;
    return pipelineStart <= refused && refused < number;
  }

  /**
   * Whether the job gets no further attempt. A client that has closed its connection after a long
   * wait has probably sent the command again. Any thread may ask.
   */
  boolean isCancelled(boolean batchKeepsFailing) {
    return auditFailed
        || followsRefusal()
        || (source.hasEndedInput() && (batchKeepsFailing || delayed))
        || (source.isClosed() && mayBlock());
  }

  /** Like {@link #isCancelled}, but a running large job continues if its client disconnects. */
  boolean mustNotCommit() {
    return auditFailed || (source.isClosed() && mayBlock());
  }

  /** The memory of the arguments. */
  long heapBytes() {
    return bytes
        + (long) words * ARGUMENT_OVERHEAD_BYTES
        + (long) commands.size() * COMMAND_OVERHEAD_BYTES;
  }

  /** The bytes of the arguments that string commands will probably store without copying them. */
  long stringBytes() {
    return commands.stream()
        .filter(command -> command.spec().group() == CommandGroup.STRING)
        .mapToLong(Invocation::bytes)
        .sum();
  }

  /**
   * Whether the job waits for an unknown outcome instead of getting TIMEOUT. Queue workers exit
   * after that error, and the element of a pop would be lost.
   */
  boolean awaitsOutcome() {
    return (watched != null || mayBlock()) && !source.hasEndedInput();
  }

  boolean runsAlone() {
    return isolated || tier.isLengthy();
  }

  boolean isCompound() {
    return watched != null || runsScript;
  }

  boolean mayBlock() {
    return watched == null && commands.getFirst().spec().has(CommandFlag.BLOCKING);
  }

  /** Whether the job is a single command that only reads, which a commit need not validate. */
  boolean isPlainRead() {
    return isProbe || (!isCompound() && !commands.getFirst().writes());
  }

  boolean mayWrite() {
    return mayWrite && !isProbe;
  }

  /** Logs the undeclared keys and the flushes of the latest run. A failure cancels the job. */
  void audit() {
    auditUndeclaredKeys();
    if (result.massDeletions.isEmpty()) {
      return;
    }
    for (String operation : result.massDeletions) {
      if (!auditedDeletions.contains(operation)
          && !commands.getFirst().rights().auditMassDeletion(operation)) {
        auditFailed = true;
      }
    }
    auditedDeletions = result.massDeletions;
  }

  private void auditUndeclaredKeys() {
    if (result.undeclared.isEmpty()) {
      return;
    }
    // Writes come first, because a line of the log has room for only so many keys.
    Map<String, Set<ByteString>> lines = new LinkedHashMap<>();
    result.undeclared.stream()
        .filter(access -> !audited.contains(access))
        .sorted(Comparator.comparing(access -> !access.write()))
        .forEach(
            use -> lines.computeIfAbsent(use.command(), _ -> new LinkedHashSet<>()).add(use.key()));
    audited = result.undeclared;
    KeyRights rights = commands.getFirst().rights();
    auditFailed =
        !lines.entrySet().stream()
            .allMatch(line -> rights.audit(line.getKey(), List.copyOf(line.getValue())));
  }

  /** Replaces the result of the latest run. */
  void answer(Reply reply, CommandOutcome outcome) {
    result = new JobResult(database);
    result.reply = reply;
    result.outcome = outcome;
  }

  void exceed(LimitExceeded limit) {
    answer(limit.reply(), CommandOutcome.ANSWERED);
    result.exceeded = limit;
  }

  /** Counts a limit that the final result has exceeded. Quotas have counters of their own. */
  void reportLimit(EngineEvents events) {
    LimitExceeded exceeded = result.exceeded != null ? result.exceeded : result.exceededByCommand;
    if (exceeded != null && !exceeded.text().startsWith("OOM ")) {
      String command = watched == null ? commands.getFirst().spec().name() : "exec";
      events.limitExceeded(
          exceeded.limit(),
          command,
          keys.isEmpty() ? ByteString.EMPTY : keys.getFirst(),
          exceeded.text());
    }
  }

  /** Hands the result over to the connection. */
  void end(PartTimer timer) {
    if (number > 0 && result.endsPipeline(source) && !followsRefusal()) {
      source.refusedCommand = number;
    }
    result.timer = timer;
    onResult.accept(result);
  }
}
