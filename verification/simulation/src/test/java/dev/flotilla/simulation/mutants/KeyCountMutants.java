package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the key counters behind DBSIZE and INFO. */
final class KeyCountMutants {
  private KeyCountMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("count-lost-in-restart", "a replica that restarts counts from zero")
            .edit("SlotSetCounter", "totals.readFrom(reader);", ""),
        of("count-without-scan", "the keys from before an upgrade are never counted")
            .edit("DatabaseCounters", "state.keys() == 0 ||", "state.keys() >= 0 ||"),
        of("count-ahead-of-scan", "a key that is written ahead of the scan counts twice")
            .edit(
                "SlotSetCounter", "if (!covers(key)) {", "if (!slots.get(KeyCodec.slotOf(key))) {"),
        of("count-forgets-scan", "a restart ends an incomplete scan")
            .edit("SlotSetCounter", "stored.length == 0 ? null : stored", "null"),
        of("count-lost-in-restore", "restored collections are not counted")
            .in(Focus.CUT_REDIS)
            .edit(
                "KvRestore", "DataRecord record)", "DataRecord record && !record.isCollection())"),
        ofMoves("count-includes-released", "a slot counts at its source until it is trimmed")
            .edit("DatabaseCounters", "served.addAll(-1, outgoing.totals());", ""),
        ofMoves("count-includes-imported", "a slot counts at its target while it is copied")
            .edit("DatabaseCounters", "served.addAll(-1, incoming.totals());", ""),
        ofMoves("count-misses-trim", "trimmed keys are subtracted twice")
            .edit("DatabaseCounters", "outgoing.replace(database, key, before, after);", ""),
        of("count-while-frozen", "INFO misses the slots that are between two groups")
            .in(Focus.COUNTS_IN_HANDOVERS)
            .within(1)
            .edit("CounterRound", "&& !counted.frozen()", ""),
        of("count-mixes-epochs", "INFO adds answers from before and after a move")
            .in(Focus.COUNTS_IN_HANDOVERS)
            .within(1)
            .edit("CounterRound", "&& counted.epoch() == epoch", ""),
        ofMoves("count-passes-locks", "DBSIZE misses an acknowledged MSET that is not resolved")
            .edit("CounterRound", "count.hasOldestLockMillis() &&", "epoch < 0 &&"));
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "key counters", what).in(Focus.KEY_COUNTS).within(60);
  }

  private static Mutant ofMoves(String name, String what) {
    return of(name, what).in(Focus.MOVING_KEY_COUNTS);
  }
}
