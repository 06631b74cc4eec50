package dev.flotilla.redis.runtime;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** A connection loop, with its mailboxes to and from the engine loop. */
public record LoopLink(IoLoop loop, Mailbox toEngine, Mailbox fromEngine) {
  public LoopLink(IoLoop loop, Executor engine) {
    this(loop, new Mailbox(loop, engine), new Mailbox(engine, loop));
  }

  /** Wraps a callback of the connection loop, so that the engine loop may call it. */
  public <T> Consumer<T> onLoop(Consumer<T> callback) {
    return value -> fromEngine.execute(() -> callback.accept(value));
  }
}
