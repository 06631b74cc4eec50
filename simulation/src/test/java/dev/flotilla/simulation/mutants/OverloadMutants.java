package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the rules by which a busy cluster is slow, but not broken. */
final class OverloadMutants {
  private OverloadMutants() {}

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "", what).in(focus).within(1);
  }

  static List<Mutant> all() {
    return List.of(
        of("window-never-shrinks", Focus.TRIPLED_LOAD, "latency does not limit the work in flight")
            .edit("Window", "if (wasFull) {", "if (false) {"),
        of("oldest-always-first", Focus.TRIPLED_LOAD, "requests start just before they time out")
            .edit("WaitingLine", "= takesNewest ?", "= false ?"),
        of("oldest-never-first", Focus.TRIPLED_LOAD, "patient clients starve")
            .edit("WaitingLine", "&& turns % TURNS_PER_OLDEST != 1", ""),
        of("hang-ups-unnoticed", Focus.TRIPLED_LOAD, "work for departed clients keeps its turn")
            .edit("WaitingLine", "ticket.presence()", "Presence.WAITING"),
        of("closing-is-giving-up", Focus.TRIPLED_LOAD, "a program that closes loses its writes")
            .edit("WaitingLine", "presence == Presence.GAVE_UP", "presence != Presence.WAITING"),
        of("callers-share-a-line", Focus.PATIENT_CROWD, "a caller waits behind another's crowd")
            .edit("WaitingLine", "computeIfAbsent(ticket.caller,", "computeIfAbsent(\"\","),
        of("waiting-uses-the-timeout", Focus.PATIENT_CROWD, "a busy group counts as a dead one")
            .edit("AdmissionQueue", "return ticket.hasDeadline ?", "return true ?"),
        of("slow-counts-as-stuck", Focus.PATIENT_CROWD, "a window opens although nothing ends")
            .edit("Window", "!generationHasAnswer && unitsInFlight() > 0", "false"),
        of("bulk-never-yields", Focus.BULK_LOAD, "small requests wait behind whole pipelines")
            .edit("BulkLimit", "    return limit;", "    return Window.MAX_UNITS;"),
        of("bulk-yields-to-nobody", Focus.BULK_LOAD, "a bulk load stays slow when it is alone")
            .edit("BulkLimit", "nowNanos - intervalStartNanos > ALONE_NANOS", "false"),
        of("lagging-leader-proposes", Focus.SLOW_LEADER, "commands commit after their deadline")
            .edit("Backpressure", "!lags() && !mostVotersLag()", "!mostVotersLag()"),
        of("lagging-followers-ignored", Focus.SLOW_FOLLOWERS, "the followers' backlog grows")
            .edit("Backpressure", "context.peers.setLagging(group, lags());", ""));
  }
}
