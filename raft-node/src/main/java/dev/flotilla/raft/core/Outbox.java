package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Effect.SendTiming;
import org.jspecify.annotations.Nullable;

/**
 * Emits effects in order, and a changed term or vote before any later effect. So no message, reply
 * or entry of a term is emitted ahead of the term itself (H10, H13).
 */
final class Outbox {
  private final VoteState voteState;
  private @Nullable Effects effects;

  Outbox(VoteState voteState) {
    this.voteState = voteState;
  }

  void open(Effects target) {
    effects = target;
  }

  void close() {
    effects = null;
  }

  void emit(Effect effect) {
    persistHardState();
    deliver(effect);
  }

  /** Only for messages of an elected leader: its term and vote have been on disk since it won. */
  void sendNow(Message message) {
    emit(new Effect.Send(message, SendTiming.IMMEDIATE));
  }

  void sendWhenDurable(Message message) {
    emit(new Effect.Send(message, SendTiming.AFTER_DURABLE));
  }

  void persistHardState() {
    if (voteState.isUnwritten()) {
      deliver(new Effect.PersistHardState(voteState.write()));
    }
  }

  private void deliver(Effect effect) {
    Effects target = effects;
    if (target == null) {
      throw new IllegalStateException("effect outside a step: " + effect);
    }
    target.emit(effect);
  }
}
