package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Effect.SendTiming;
import org.jspecify.annotations.Nullable;

/**
 * Emits the effects of one {@link RaftCore#step} in order. A changed term or vote is persisted
 * first, so no message or entry of a term precedes the write of the term itself (hazards H10, H13).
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

  /**
   * Sends a message without waiting for the disk. Only a leader may do so, because its term and
   * vote have been durable since it won the election.
   */
  void sendNow(Message message) {
    emit(new Effect.Send(message, SendTiming.IMMEDIATE));
  }

  void sendWhenDurable(Message message) {
    emit(new Effect.Send(message, SendTiming.AFTER_DURABLE));
  }

  void persistHardState() {
    if (voteState.isUnwritten()) {
      deliver(new Effect.PersistHardState(voteState.takeUnwritten()));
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
