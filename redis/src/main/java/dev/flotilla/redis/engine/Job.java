package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.resp.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What gets one reply: a command, or a whole MULTI. */
final class Job {
  final RedisSession session;
  List<Invocation> commands;
  final int database;

  /** The change revisions of the keys that its MULTI watches; null = it is no MULTI. */
  final @Nullable Map<ByteString, Long> watched;

  /** The stored names of its keys, which choose its lane. */
  final List<ByteString> keys;

  final long seed;

  /** Whether it shares no batch, because a group has refused one that it was in. */
  boolean alone;

  /** Whether it has blocked before. */
  boolean retry;

  /** Not null for a blocking command outside a MULTI. */
  @Nullable BlockingJob blocking;

  /** Of its last run. */
  JobResult result;

  /** Whether the result is final. */
  boolean done;

  Job(
      RedisSession session,
      List<Invocation> commands,
      int database,
      @Nullable Map<ByteString, Long> watched,
      long seed) {
    this.session = session;
    this.commands = commands;
    this.database = database;
    this.watched = watched;
    this.seed = seed;
    this.result = new JobResult(database);
    if (watched == null) {
      keys = commands.isEmpty() ? List.of() : commands.getFirst().keys();
    } else {
      Set<ByteString> all = new LinkedHashSet<>(watched.keySet());
      commands.forEach(command -> all.addAll(command.keys()));
      keys = List.copyOf(all);
    }
  }

  /** Whether it is a single command that only reads. Its keys need no check at the commit. */
  boolean isPlainRead() {
    return watched == null && !commands.getFirst().writes() && !runsScript();
  }

  /** Whether it is a write, or a MULTI of writes, and depends on no earlier look at its keys. */
  boolean onlyWrites() {
    return (watched == null || watched.isEmpty())
        && commands.stream().allMatch(Invocation::writes)
        && !runsScript();
  }

  boolean isAbandoned() {
    return blocking != null && blocking.isAbandoned();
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

  /** Forgets its runs, and gives it this reply. */
  void answer(Reply reply) {
    result = new JobResult(database);
    result.reply = reply;
  }
}
