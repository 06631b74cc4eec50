package dev.flotilla.redis.session;

import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.lane.JobSource;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.Handover;
import dev.flotilla.redis.session.SessionPeer.Fate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.IntSupplier;

/** Gives started commands their replies, and keeps the rest of a refused pipeline from running. */
final class Answers {
  private final ReplyQueue started;
  private final PipelineState pipeline;
  private final JobSource caller;
  private final SessionPeer peer;
  private final Executor loop;
  private final IntSupplier unanswered;
  private final Runnable whenAnswered;

  /**
   * @param unanswered the number of the connection's commands without a reply
   */
  Answers(
      ReplyQueue started,
      PipelineState pipeline,
      JobSource caller,
      SessionPeer peer,
      Executor loop,
      IntSupplier unanswered,
      Runnable whenAnswered) {
    this.started = started;
    this.pipeline = pipeline;
    this.caller = caller;
    this.peer = peer;
    this.loop = loop;
    this.unanswered = unanswered;
    this.whenAnswered = whenAnswered;
  }

  /**
   * @param standsAlone see {@link PipelineState#shouldConnectAgain}
   */
  void conclude(ReplyQueue.Slot slot, JobResult result, Reply reply, boolean standsAlone) {
    slot.result = result;
    // A blocking command may replace the reply of its last run.
    boolean isOwn = reply.equals(result.reply());
    if (isOwn && result.outcome().isRefusal()) {
      boolean isDown = result.outcome() == JobResult.Outcome.GROUP_DOWN;
      boolean loading =
          isDown && unanswered.getAsInt() == 1 && pipeline.shouldConnectAgain(standsAlone);
      answer(slot, loading ? EngineErrors.LOADING : reply, Fate.REFUSED);
      return;
    }
    noteRun(result);
    if (result.outcome() == JobResult.Outcome.UNKNOWN && caller.hasEndedInput()) {
      refuseBehind(slot); // its client has probably timed out, and sent them again
    }
    Fate own = result.outcome() == JobResult.Outcome.REJECTED ? Fate.REJECTED : Fate.RAN;
    answer(slot, reply, isOwn ? own : unlessPassing(reply, Fate.RAN));
  }

  void answerFromCache(List<ReplyQueue.Slot> slots, List<Reply> replies) {
    pipeline.noteUseOfKeys();
    for (int i = 0; i < slots.size(); i++) {
      started.fillFromCache(slots.get(i), replies.get(i));
    }
    whenAnswered.run();
  }

  void noteUseOfKeys() {
    pipeline.noteUseOfKeys();
  }

  void noteRun(JobResult result) {
    pipeline.noteUseOfKeys();
    JobResult.Denial denial = result.denial();
    if (denial != null) {
      peer.denied(denial.key(), denial.write());
    }
  }

  /** For what a command gets in place of running. */
  static Fate fateOf(Reply reply) {
    return unlessPassing(reply, reply instanceof Reply.Failure ? Fate.REJECTED : Fate.RAN);
  }

  private static Fate unlessPassing(Reply reply, Fate fate) {
    return EngineErrors.isPassing(reply) ? Fate.REFUSED : fate;
  }

  void answerNow(Reply reply) {
    answerNow(reply, Fate.RAN);
  }

  void answerNow(Reply reply, Fate fate) {
    answer(started.add(false), reply, fate);
  }

  void answer(ReplyQueue.Slot slot, Reply reply, Fate fate) {
    started.fill(slot, reply, fate);
    if (fate == Fate.REFUSED) {
      refuseBehind(slot);
    }
    whenAnswered.run();
  }

  private void refuseBehind(ReplyQueue.Slot slot) {
    pipeline.refuse();
    started.withdrawBehind(slot);
  }

  void answerLater(ReplyQueue.Slot slot, CompletableFuture<Reply> reply) {
    if (reply.state() == Future.State.SUCCESS) {
      answer(slot, reply.resultNow(), unlessPassing(reply.resultNow(), Fate.RAN));
      return;
    }
    var unused =
        Handover.toLoop(reply, loop)
            .whenComplete((result, bug) ->
                answerLater(
                    slot,
                    CompletableFuture.completedFuture(
                        bug == null ? result : EngineErrors.INTERNAL)));
  }
}
