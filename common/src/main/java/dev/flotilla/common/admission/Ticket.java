package dev.flotilla.common.admission;

import org.jspecify.annotations.Nullable;

/** A request's part of a {@link Window}. Its fields are guarded by the {@link AdmissionQueue}. */
public class Ticket {
  protected final Demand demand;
  long startedNanos;
  @Nullable Window window;

  /** The window's generation in which the request started. */
  long generation;

  Ticket(Demand demand) {
    this.demand = demand;
  }
}
