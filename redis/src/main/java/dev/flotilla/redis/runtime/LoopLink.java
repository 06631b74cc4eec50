package dev.flotilla.redis.runtime;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** A connection loop, with its mailboxes to and from the engine loop. */
public record LoopLink(IoLoop loop, Mailbox toEngine, Mailbox fromEngine) {
  public LoopLink(IoLoop loop, Executor engine) {
    this(loop, new Mailbox(loop, engine), new Mailbox(engine, loop));
  }

  /** Wraps a callback so that a call on the engine loop runs it on this connection loop. */
  public <T> Consumer<T> onLoop(Consumer<T> callback) {
    return value -> fromEngine.execute(() -> callback.accept(value));
  }
}
