package dev.flotilla.redis.runtime;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * An event loop that serves connections, with its mailboxes to and from the engine loop (the one
 * event loop that owns command batches, blocked clients and subscriptions).
 */
public record LoopLink(IoLoop loop, Mailbox toEngine, Mailbox fromEngine) {
  public LoopLink(IoLoop loop, Executor engine) {
    this(loop, new Mailbox(loop, engine), new Mailbox(engine, loop));
  }

  /** Wraps a callback so that a call on the engine loop runs it on this connection loop. */
  public <T> Consumer<T> onLoop(Consumer<T> callback) {
    return value -> fromEngine.execute(() -> callback.accept(value));
  }
}
