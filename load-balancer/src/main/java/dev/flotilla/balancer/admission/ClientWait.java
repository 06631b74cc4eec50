package dev.flotilla.balancer.admission;

import dev.flotilla.admission.Presence;

/** Whether a request's client still waits, and how long it has. A batch's permits share one. */
public final class ClientWait {
  private volatile Presence presence = Presence.WAITING;

  /** The time that the latest operation has spent in the admission queue. */
  volatile long queuedNanos;

  /** The time that the body has waited for memory, before any operation began. */
  volatile long memoryNanos;

  /** Records that the client has closed its connection, or has cancelled its call. */
  public synchronized void onClientLeft(Presence how) {
    presence = presence == Presence.WAITING ? how : presence;
  }

  Presence presence() {
    return presence;
  }

  public long memoryNanos() {
    return memoryNanos;
  }

  public long queuedNanos() {
    return queuedNanos;
  }
}
