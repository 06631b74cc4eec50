package dev.flotilla.simulation.mutants;

import java.util.List;
import java.util.stream.Stream;

/** Mutants of slot migration, and of the clients that follow migrated slots. */
final class MoveMutants {
  private static final int SEEDS = 30;
  private static final String IS_SESSION =
      "dev.flotilla.kv.record.RecordKind.of(key) == dev.flotilla.kv.record.RecordKind.SESSION";

  private MoveMutants() {}

  static List<Mutant> all() {
    return Stream.concat(ofGroups().stream(), ofClients().stream())
        .map(mutant -> mutant.within(SEEDS))
        .toList();
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "moves", what).in(Focus.MOVES);
  }

  private static List<Mutant> ofGroups() {
    return List.of(
        of("import-keeps-the-session-filter", "imported sessions are taken for new ones")
            .edit("KvState", "sessionFilter.reset(slot);", ""),
        of("import-keeps-the-cached-revision", "a slot that comes back has its old revision")
            .edit("KvState", "slotRevisions[slot] = NOT_LOADED;", ""),
        of("freeze-leaves-sessions-open", "sessions are written after the trim of the same batch")
            .edit("MoveExecutor", "sessions.flush();", ""),
        of("sweep-ignores-moves", "the expiry sweep changes frozen and imported records")
            .edit(
                "KvStateMachine",
                "if (state().slotMigrations().isMoving(KeyCodec.slotOf(due.recordKey()))) {",
                "if (due.atMillis() < 0) {"),
        of("seal-ignores-the-time", "a target whose time is behind the source's takes the slots")
            .edit(
                "MoveExecutor",
                "state.clockMillis() < page.getSeal().getClockMillis()",
                "state.clockMillis() < 0"),
        of("unfreeze-by-timeout", "a source serves frozen slots again when no decision comes")
            .in(Focus.LATE_STEPS)
            .edit(
                "KvState",
                "return slotTable.owns(slot) && !slotMigrations().isInHandover(slot);",
                "return slotTable.owns(slot) && (!slotMigrations().isInHandover(slot) || clockMillis() > changedAtMillis + 300);")
            .edit(
                "MovableState",
                "public final void setSlotMigrations(MoveStates changed) {",
                "protected long changedAtMillis; public final void setSlotMigrations(MoveStates changed) { changedAtMillis = clockMillis();"),
        of("activate-at-seal", "a target serves the slots as soon as its copy is sealed")
            .in(Focus.LATE_STEPS)
            .edit(
                "KvState",
                "return slotTable.owns(slot) && !slotMigrations().isInHandover(slot);",
                "return slotTable.owns(slot) ? !slotMigrations().isInHandover(slot) : slotMigrations().isInHandover(slot);"),
        of("pages-without-sessions", "sessions stay behind, and no digest counts them")
            .edit(
                "SlotScan",
                "SlotRecord record = new SlotRecord(key, value);",
                "if ("
                    + IS_SESSION
                    + ") { return true; } SlotRecord record = new SlotRecord(key, value);")
            .edit("Exporter", "if (overrun ||", "if (overrun || " + IS_SESSION + " ||"),
        of("pages-without-deletes", "a key that is deleted during the copy stays at the target")
            .edit(
                "Exporter",
                "records.add(new SlotRecord(key, state.get(key)));",
                "if (state.get(key) != null) { records.add(new SlotRecord(key, state.get(key))); }"),
        of("old-move-id-accepted", "a late step of an ended move begins it again")
            .in(Focus.STEPS_OF_EARLIER_MOVES)
            .edit(
                "MoveExecutor",
                "if (id <= outgoing.id()) { return outgoing.isInPhase(",
                "if (id == outgoing.id()) { return outgoing.isInPhase(")
            .edit("MoveExecutor", "if (id > incoming.id()) {", "if (id != incoming.id()) {")
            .edit(
                "MoveExecutor",
                "if (id <= outgoing.id()) { return outdatedStep();",
                "if (id == outgoing.id()) { return outdatedStep();")
            .edit("MoveExecutor", "if (id <= incoming.id()) {", "if (id == incoming.id()) {"));
  }

  private static List<Mutant> ofClients() {
    return List.of(
        of("reroute-with-a-new-identity", "a command that follows its slot gets another number")
            .in(Focus.REROUTES)
            .edit(
                "RouteCall",
                "group = to;",
                "group = to; if (session != null) { body = request.encode(to.session.begin()); }"),
        of("list-ignores-epochs", "a list merges answers from before and after a move")
            .edit("MergingScan", "page.epoch() == epoch && ", ""),
        of("list-ignores-frozen-slots", "a list takes an answer that lacks the frozen slots")
            .edit("MergingScan", "&& !page.frozen()", ""),
        of("no-watch-marker", "a watch reads the target without waiting for the source")
            .edit(
                "KeyWatch",
                "if (event.hasMovedIn() && !mayPass(event)) {",
                "if (event.hasMovedIn() && group < 0) {"));
  }
}
