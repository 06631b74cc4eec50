package dev.flotilla.redis.read;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.CachedRun;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Serves read-only commands from one event loop's record cache ({@link RollCalls}), bypassing the
 * lanes.
 */
public final class ReadPath {
  /** Receives the outcome of reads that were started together, on their event loop. */
  public interface Listener {
    /**
     * Called with one reply per command when the cache has served all the reads. {@code
     * changeRevisions} maps an index among all commands' keys to that key's change revision.
     */
    void onReplies(List<Reply> replies, IntToLongFunction changeRevisions);

    /** Called when the cache cannot serve the reads, which must then be submitted to a lane. */
    void onCacheMiss();
  }

  private final RollCalls cache;
  private final BatchContext context;
  private final EngineEvents events;
  private final RandomGenerator random;

  /** Creates the read path of one event loop, to which {@code random} must be confined. */
  public ReadPath(
      RollCalls cache, BatchContext context, EngineEvents events, RandomGenerator random) {
    this.cache = cache;
    this.context = context;
    this.events = events;
    this.random = random;
  }

  /**
   * Starts reads whose permissions have been checked. The listener may be called before this method
   * returns. With {@code notBeforeNanos}, stale records validated after that time are allowed.
   */
  public void start(
      List<Invocation> commands, int database, OptionalLong notBeforeNanos, Listener listener) {

    Reads reads = new Reads(commands, database, listener);
    if (notBeforeNanos.isPresent() && cache.readStale(reads, notBeforeNanos.getAsLong())) {
      reads.onFound();
    } else if (context.timedOutWrites.containsAny(reads.keys()) || !cache.read(reads)) {
      listener.onCacheMiss();
    }
  }

  private static List<ByteString> keysOf(List<Invocation> commands) {
    if (commands.size() == 1) {
      return commands.getFirst().keys();
    }
    List<ByteString> keys = new ArrayList<>(commands.size());
    for (Invocation command : commands) {
      for (int i = 0; i < command.keys().size(); i++) {
        keys.add(command.keys().get(i));
      }
    }
    return keys;
  }

  /** A cache lookup of the commands' keys. */
  private final class Reads extends Lookup implements IntToLongFunction {
    private final List<Invocation> commands;
    private final int database;
    private final Listener listener;

    Reads(List<Invocation> commands, int database, Listener listener) {
      // An atomic lookup sees all groups at the same instant.
      super(keysOf(commands), /* atomic= */ true);
      this.commands = commands;
      this.database = database;
      this.listener = listener;
    }

    @Override
    protected void onFound() {
      List<Reply> replies = plainGetReplies();
      if (replies == null) {
        replies = CachedRun.tryRun(context, commands, database, this, random);
      }
      if (replies == null) {
        listener.onCacheMiss();
      } else {
        listener.onReplies(replies, this);
      }
    }

    @Override
    public long applyAsLong(int index) {
      return record(index).changeRevision();
    }

    /** Returns the replies if all commands are GETs of strings, which need no handler, or null. */
    private @Nullable List<Reply> plainGetReplies() {
      List<Reply> replies = new ArrayList<>(commands.size());
      int present = 0;
      for (int i = 0; i < commands.size(); i++) {
        if (!commands.get(i).spec().has(CommandFlag.PLAIN_GET)
            || record(i).type() != ValueType.VALUE_TYPE_STRING) {
          return null;
        }
        present += record(i).isPresent() ? 1 : 0;
        replies.add(record(i).isPresent() ? Reply.bulk(record(i).value()) : Reply.NULL);
      }
      events.recordLookups(present, commands.size() - present);
      return replies;
    }

    @Override
    protected void onFallback() {
      listener.onCacheMiss();
    }
  }
}
