package dev.flotilla.admission;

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

  final String caller;
  final long timeoutNanos;
  final boolean hasDeadline;

  // Guarded by the queue.
  long queuedNanos;
  long abandonedNanos;

  /**
   * Creates a ticket.
   *
   * @param caller the user or address that takes turns with others
   * @param timeoutNanos how long the request may wait for a group that answers nobody
   * @param hasDeadline whether that time also limits the wait for a group that is merely busy
   */
  protected QueuedTicket(Demand demand, String caller, long timeoutNanos, boolean hasDeadline) {
    super(demand);
    this.caller = caller;
    this.timeoutNanos = timeoutNanos;
    this.hasDeadline = hasDeadline;
  }

  /** Returns the client's presence. It is called under the queue's lock, on any thread. */
  protected abstract Presence presence();

  /**
   * Returns whether other requests wait behind this one that may not need all its groups. It then
   * starts as soon as one of them is silent, whatever the window. Called like {@link #presence}.
   */
  protected boolean holdsUpOthers() {
    return false;
  }

  /** Starts a request whose wait has used up this much of its timeout. Called on any thread. */
  protected abstract void start(long spentNanos);

  /** Ends a request that has waited, and has had no effect. It is called on any thread. */
  protected abstract void refuse(Refusal refusal);
}
