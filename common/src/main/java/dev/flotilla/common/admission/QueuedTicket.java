package dev.flotilla.common.admission;

/** The ticket of a request that can wait in the {@link AdmissionQueue}. */
public abstract class QueuedTicket extends Ticket {
  /** Why a request will not run. */
  public enum Refusal {
    /** One of its groups has answered nobody for a while. */
    NO_PROGRESS("a group has not answered recently"),
    /** The request cannot meet its deadline, has waited too long, or its client has given up. */
    OVERLOADED("the cluster is overloaded, and the request has waited too long");

    public final String message;

    Refusal(String message) {
      this.message = message;
    }
  }

  /** Leaves room for arithmetic: a thread that read the clock earlier sees a negative wait. */
  public static final long NO_DEADLINE = Long.MAX_VALUE / 2;

  final String caller;
  final long timeoutNanos;
  final long deadlineNanos;

  // Guarded by the queue.
  long queuedNanos;
  long abandonedNanos;

  /**
   * Creates a ticket.
   *
   * @param caller the user or address that takes turns with others
   * @param timeoutNanos how long the request may wait for a group that answers nobody
   * @param deadlineNanos how long its client waits at most, even for a group that is merely busy
   */
  protected QueuedTicket(Demand demand, String caller, long timeoutNanos, long deadlineNanos) {
    super(demand);
    this.caller = caller;
    this.timeoutNanos = timeoutNanos;
    this.deadlineNanos = deadlineNanos;
  }

  /** Returns the client's presence. It is called under the queue's lock, on any thread. */
  protected abstract Presence presence();

  /**
   * Returns whether other requests wait behind this one that may not need all its groups. It then
   * starts as soon as one of them is late, whatever the window. Called like {@link #presence}.
   */
  protected boolean holdsUpOthers() {
    return false;
  }

  /** Starts a request whose wait has used up this much of its timeout. Called on any thread. */
  protected abstract void start(long spentNanos);

  /** Ends a request that has waited, and has had no effect. It is called on any thread. */
  protected abstract void refuse(Refusal refusal);
}
