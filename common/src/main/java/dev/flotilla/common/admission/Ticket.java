package dev.flotilla.common.admission;

import org.jspecify.annotations.Nullable;

/** A request's places in its windows. Its fields are guarded by the {@link AdmissionQueue}. */
public class Ticket {
  protected final Demand demand;

  /** The place in each of the demand's groups, in their order, or null while it has none. */
  final Window.@Nullable Place[] places;

  long startedNanos;

  /** Whether the request has waited so long that those behind it must not wait for a pause. */
  boolean isOverdue;

  Ticket(Demand demand) {
    this.demand = demand;
    this.places = new Window.Place[demand.groups().cardinality()];
  }
}
