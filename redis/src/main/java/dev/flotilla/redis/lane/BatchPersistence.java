package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.TimePart;
import java.util.List;

/** Tells the router whether the batches that share a request still want it. */
record BatchPersistence(List<LaneBatch> batches) implements Persistence {
  CallOptions within(long timeoutNanos) {
    return new CallOptions(timeoutNanos, null, this);
  }

  /**
   * A request that has had no effect ends for one job that is given up, and the others try again
   * without it. One in doubt goes on while anybody needs its answer.
   */
  @Override
  public boolean mayRepeat(boolean inDoubt) {
    int all = 0;
    int givenUp = 0;
    for (LaneBatch batch : batches) {
      if (!batch.hasEnded()) { // otherwise its group has answered
        all += batch.jobs().size();
        givenUp += batch.noteRefusal();
      }
    }
    return inDoubt ? givenUp < all : givenUp == 0;
  }

  @Override
  public void waited(TimePart part, int group, long fromNanos, long toNanos) {
    for (LaneBatch batch : batches) {
      if (!batch.hasEnded()) {
        batch.timer.waited(part, group, fromNanos, toNanos);
        if (part == TimePart.LOCK) {
          batch.deadline.noteContention(toNanos);
        }
      }
    }
  }

  @Override
  public void beganAgain() {
    batches.stream().filter(batch -> !batch.hasEnded()).forEach(batch -> batch.timer.beganAgain());
  }

  @Override
  public boolean awaitsOutcome() {
    return batches.getFirst().awaitsOutcome(); // a transaction has only one
  }
}
