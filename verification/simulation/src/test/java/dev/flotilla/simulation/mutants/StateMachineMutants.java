package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the key-value state machine's retry sessions, clock and conditions. */
final class StateMachineMutants {
  private StateMachineMutants() {}

  static List<Mutant> all() {
    return List.of(
        Mutant.of(
                "time-by-one-wall-clock", "H57", "a leader's own wall clock moves its group's time")
            .edit(
                "Replica",
                "() -> core.reachedByQuorum(context.wallClocks::millis)",
                "() -> context.clock.wallMillis()"),
        Mutant.of("retry-takes-effect-twice", "H57", "a repeated command is carried out again")
            .in(Focus.RETRIES)
            .edit(
                "SessionTable",
                "return previous;",
                "return previous instanceof Completed ? new Completed(effect.get()) : previous;"),
        Mutant.of(
                "reused-number-taken-for-a-retry",
                "H57",
                "another command with an old number gets the old answer and has no effect")
            .in(Focus.RETRIES)
            .edit(
                "SessionTable",
                "before.matches(command.fingerprint()) ?",
                "before.matches(command.fingerprint()) || seq > 0 ?"),
        Mutant.of(
                "answer-of-another-number",
                "H57",
                "a retry gets the newest answer, whatever its number")
            .in(Focus.RETRIES)
            .edit(
                "Session",
                "return responses.get(seq);",
                "return responses.containsKey(seq) ? responses.lastEntry().getValue() : null;"),
        Mutant.of(
                "window-overflow-leaves-no-trace",
                "H57",
                "an answer that is forgotten leaves its command as good as new")
            .in(Focus.RETRIES)
            .edit(
                "Session",
                "raiseFloor(responses.firstKey() + 1); } } /** * Drops the responses but",
                "responses.pollFirstEntry(); } } /** * Drops the responses but"),
        Mutant.of(
                "acknowledged-answers-leave-no-trace",
                "H57",
                "an acknowledged command may be carried out again")
            .in(Focus.RETRIES)
            .edit(
                "Session", "floor = to; while (!responses.isEmpty()", "while (!responses.isEmpty()")
            .edit("SessionTable", "seq < command.ackedBelow() || ", ""),
        Mutant.of(
                "expiry-by-the-local-clock",
                "H57",
                "time inside the state machine is that of the replica")
            .edit(
                "ReplicatedState",
                "clockMillis = Math.max(clockMillis, Math.min(timestampMillis,"
                    + " MAX_CLOCK_MILLIS));",
                "clockMillis = Math.max(clockMillis, Math.min(timestampMillis,"
                    + " MAX_CLOCK_MILLIS) + skewMillis);")
            .edit(
                "ReplicatedState",
                "private long clockMillis;",
                "private static int made;\n"
                    + "  private final int skewMillis = ++made % 50;\n"
                    + "  private long clockMillis;"),
        Mutant.of(
                "clock-goes-back",
                "H57",
                "time inside the state machine follows the stamp, even backwards")
            .within(500)
            .edit(
                "ReplicatedState",
                "clockMillis = Math.max(clockMillis, Math.min(timestampMillis,"
                    + " MAX_CLOCK_MILLIS));",
                "clockMillis = timestampMillis == 0 ? clockMillis : Math.min(timestampMillis,"
                    + " MAX_CLOCK_MILLIS);")
            .edit("ApplyQueue", "leaderClock.advanceTo(entry.stampMillis());", "")
            .edit("Replica", "leaderClock.advanceTo(groupMillis);", ""),
        Mutant.of(
                "batch-does-not-read-itself", "H37", "commands of one batch do not see each other")
            .in(Focus.RETRIES)
            .edit(
                "WriteBatch",
                "change.value; if (value == null) {",
                "change.value; if (value == null || key[2] == 0x20) {"),
        Mutant.of("condition-not-looked-at", "H37", "a conditional write ignores its condition")
            .in(Focus.RETRIES)
            .edit(
                "KeyState",
                "case REVISION_IS -> current != null && current.revision() =="
                    + " condition.getRevisionIs();",
                "case REVISION_IS -> current != null;"),
        Mutant.of(
                "repeated-add-counts-anew",
                "H57",
                "a repeated add is answered with the sum as it would be now")
            .in(Focus.RETRIES)
            .edit(
                "SessionTable",
                "return previous;",
                "return previous instanceof Completed given && given.bytes()[0] >>> 1 == 2 ? new Completed(effect.get()) : previous;"),
        Mutant.of("bound-not-looked-at", "H37", "an add ignores its least sum allowed")
            .in(Focus.RETRIES)
            .edit(
                "CounterOperation",
                "DecimalCounter.sum(before, add)",
                "DecimalCounter.sum(before, add.toBuilder().clearMin().build())"),
        Mutant.of(
                "foreign-slots-served",
                "design 6",
                "a command is carried out for a slot the group does not own")
            .in(Focus.RINGS)
            .edit("CommandExecutor", "if (!state.serves(slot)) {", "if (slot < 0) {")
            .edit("QueryExecutor", "if (!state.serves(slot)) {", "if (slot < 0) {"));
  }
}
