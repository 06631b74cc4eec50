package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The unanswered writes of a tracking connection. In Redis, a write's invalidations follow its
 * reply, but the watch can report the write before the commit's response arrives. An invalidation
 * that such a write may have caused is therefore held back. Confined to the connection's loop.
 */
@SuppressWarnings("ReferenceEquality") // each write is a distinct object
final class RunningWrites {
  /** Limits the delay if the write is blocked or stalled, and another client changed the key. */
  private static final long MAX_HOLD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final class Write {
    final long commandNumber;
    final List<ByteString> keys = new ArrayList<>(1);
    final Deque<Runnable> held = new ArrayDeque<>(0);

    Write(long commandNumber) {
      this.commandNumber = commandNumber;
    }
  }

  private final SessionContext context;
  private final Deque<Write> writes = new ArrayDeque<>(0);
  private final Map<ByteString, Write> latestByKey = new HashMap<>();

  /** The latest flush or script, which may write keys that it does not name. */
  private @Nullable Write latestOfAnyKey;

  RunningWrites(SessionContext context) {
    this.context = context;
  }

  /** Records a call that a started command makes, of which an EXEC has several. */
  void add(long commandNumber, CommandSpec spec, List<ByteString> arguments) {
    if (!spec.mayWrite()) {
      return;
    }
    if (writes.isEmpty() || writes.getLast().commandNumber != commandNumber) {
      writes.add(new Write(commandNumber));
    }
    Write write = writes.getLast();
    for (ByteString key : spec.keys(arguments)) {
      write.keys.add(key);
      latestByKey.put(key, write);
    }
    if (spec.has(CommandFlag.MASS_DELETION) || spec.has(CommandFlag.RUNS_SCRIPT)) {
      latestOfAnyKey = write;
    }
  }

  /** Sends an invalidation now, or after the reply of a write that may have caused it. */
  void sendInOrder(Reply names, Runnable send) {
    Write cause = latestOfAnyKey;
    if (names instanceof Reply.Array keys) {
      for (Reply name : keys.items()) {
        Write write = name instanceof Reply.Bulk key ? latestByKey.get(key.value()) : null;
        if (write != null && (cause == null || write.commandNumber > cause.commandNumber)) {
          cause = write;
        }
      }
    }
    if (cause == null) {
      send.run();
      return;
    }
    if (cause.held.isEmpty()) {
      // The timer retains only the queue, because the keys may be many.
      Deque<Runnable> held = cause.held;
      context.environment().after(MAX_HOLD_NANOS, context.link().loop(), () -> release(held));
    }
    cause.held.add(send);
  }

  void onReplySent(long commandNumber) {
    if (writes.isEmpty() || writes.getFirst().commandNumber != commandNumber) {
      return;
    }
    Write write = writes.removeFirst();
    write.keys.forEach(key -> latestByKey.remove(key, write));
    latestOfAnyKey = latestOfAnyKey == write ? null : latestOfAnyKey;
    release(write.held);
  }

  private static void release(Deque<Runnable> held) {
    while (!held.isEmpty()) {
      held.removeFirst().run();
    }
  }
}
