package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.resp.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a lane runs for one reply: a command, or a whole MULTI. */
public final class Job {
  /** Hears of the job's end, on the loop. */
  public interface Listener {
    /** The job has left its lane with this result. */
    void ended(JobResult result);

    /**
     * The job has left its lane, but it may take long to learn whether it has taken effect. Of a
     * connection's jobs in one commit, only the last is told.
     */
    void inDoubt();
  }

  /** More arguments than these take too long for the loop. */
  private static final int MAX_WORDS_ON_LOOP = 4096;

  final JobSource caller;
  final List<Invocation> commands;
  final int database;

  /** The change revisions of the keys that its MULTI watches; null = it is no MULTI. */
  final @Nullable Map<ByteString, Long> watched;

  /** The stored names of its keys, which choose its lane. */
  final List<ByteString> keys;

  final long seed;
  final Listener listener;

  /** Whether it shares no batch, because a group has refused one that it was in. */
  boolean alone;

  /** Whether the cache has just failed to answer it. */
  boolean missedCache;

  JobPace pace;

  /** Of its latest batch; null before the first. */
  @Nullable PartTimer timer;

  /** The keys that the audit log has been told of, beyond those that its commands name. */
  Set<JobResult.Access> audited = Set.of();

  /** Whether it has stood behind a batch that was refused for long. */
  volatile boolean delayed;

  /** Whether its commit had no room for its scripts: a disk is full, or it has too many keys. */
  boolean storesNoScripts;

  /** Whether its command has blocked before. */
  boolean retry;

  /** Of its last run. */
  JobResult result;

  /** The router reads it on other threads. */
  private volatile boolean withdrawn;

  /**
   * @param watched null for a single command
   */
  public Job(
      JobSource caller,
      List<Invocation> commands,
      int database,
      @Nullable Map<ByteString, Long> watched,
      long seed,
      Listener listener) {
    this.caller = caller;
    this.commands = commands;
    this.database = database;
    this.watched = watched;
    this.seed = seed;
    this.listener = listener;
    this.result = new JobResult(database);
    if (watched == null) {
      keys = commands.getFirst().keys();
    } else {
      Set<ByteString> all = new LinkedHashSet<>(watched.keySet());
      commands.forEach(command -> all.addAll(command.keys()));
      keys = List.copyOf(all);
    }
    int words = 0;
    for (Invocation command : commands) {
      words += command.arguments().size();
    }
    this.pace = runsScript() || words > MAX_WORDS_ON_LOOP ? JobPace.BRIEF : JobPace.LOOP;
  }

  /**
   * Another run of a blocking command.
   *
   * @param hasBlocked false while all its runs have failed
   */
  public Job again(Invocation command, boolean hasBlocked) {
    Job next = new Job(caller, List.of(command), database, null, seed, listener);
    next.retry = hasBlocked;
    return next;
  }

  /** The cache has just failed to answer it, so its batch need not ask again. */
  public Job afterCache() {
    missedCache = true;
    return this;
  }

  /** It is not to take effect, unless its transaction has been sent. */
  public void withdraw() {
    withdrawn = true;
  }

  /**
   * Whether it is to get no further attempt. A client that has waited in vain and closed its
   * connection has probably sent the command again.
   *
   * @param refusedForLong whether its batch has been
   */
  boolean isGivenUp(boolean refusedForLong) {
    return withdrawn || (caller.hasEndedInput() && (refusedForLong || delayed));
  }

  /**
   * Whether it would rather wait for its outcome than get TIMEOUT. Workers exit after that error,
   * and the element of a pop would be lost.
   */
  boolean awaitsOutcome() {
    return (watched != null || mayBlock()) && !withdrawn && !caller.hasEndedInput();
  }

  boolean sharesNoBatch() {
    return alone || pace.isLengthy();
  }

  /** Whether it may run many commands. */
  boolean isCompound() {
    return watched != null || runsScript();
  }

  boolean mayBlock() {
    return watched == null && commands.getFirst().spec().has(CommandFlag.BLOCKING);
  }

  /** Whether it is a single command that only reads. Its keys need no check at the commit. */
  boolean isPlainRead() {
    return watched == null && !commands.getFirst().writes() && !runsScript();
  }

  boolean mayWrite() {
    for (Invocation command : commands) {
      if (command.writes() || command.spec().has(CommandFlag.MAY_WRITE)) {
        return true;
      }
    }
    return false;
  }

  boolean runsScript() {
    for (Invocation command : commands) {
      if (command.spec().has(CommandFlag.RUNS_SCRIPT)) {
        return true;
      }
    }
    return false;
  }

  long bytes() {
    long bytes = 0;
    for (Invocation command : commands) {
      bytes += command.bytes();
    }
    return bytes;
  }

  /** Tells its listener of its result. */
  void end() {
    result.timer = timer;
    listener.ended(result);
  }

  /** Forgets its runs, and gives it this reply. */
  void answer(Reply reply, JobResult.Outcome outcome) {
    result = new JobResult(database);
    result.reply = reply;
    result.outcome = outcome;
  }
}
