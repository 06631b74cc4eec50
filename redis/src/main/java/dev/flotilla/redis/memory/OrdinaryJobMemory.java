package dev.flotilla.redis.memory;

import dev.flotilla.redis.view.JobLimits;

/**
 * The fixed limits of one run of a batch, which also reserve what its jobs compute. A job that
 * finds no memory is treated as too large, so it waits for its turn as a large job.
 */
public final class OrdinaryJobMemory implements JobLimits {
  private final JobReservation reservation;

  /** The replies of the batch's earlier jobs. */
  private long earlierBytes;

  private long replyBytes;
  private long elementBytes;
  private long scriptBytes;

  public OrdinaryJobMemory(JobReservation reservation) {
    this.reservation = reservation;
  }

  private boolean tryCover() {
    return reservation.tryCover(earlierBytes + replyBytes + elementBytes + scriptBytes);
  }

  private void check() {
    if (!tryCover()) {
      throw exceeded("TRYAGAIN the balancer has no memory for the command");
    }
  }

  public void endJob() {
    earlierBytes += Math.max(replyBytes, elementBytes);
    replyBytes = 0;
    elementBytes = 0;
    scriptBytes = 0;
  }

  @Override
  public void checkElementLimits(long elements, long bytes) {
    JobLimits.super.checkElementLimits(elements, bytes);
    elementBytes = Math.max(elementBytes, elements * ELEMENT_OVERHEAD_BYTES + bytes);
    check();
  }

  @Override
  public void setReplyBytes(long bytes) {
    replyBytes = bytes;
    elementBytes = 0;
    check();
  }

  @Override
  public boolean trySetScriptBytes(long bytes) {
    scriptBytes = bytes;
    return tryCover();
  }
}
