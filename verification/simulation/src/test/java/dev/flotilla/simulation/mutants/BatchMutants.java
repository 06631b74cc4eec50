package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of batched writes, which share one command and one retry session. */
final class BatchMutants {
  private BatchMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("batch-without-a-session", "a repeated batch is carried out again")
            .edit(
                "CommandExecutor",
                "? executeOnce(command, slot, () -> applyAll(batch))",
                "? BatchResult.toProto(applyAll(batch))"),
        of("batch-away-from-its-session", "a group carries out a batch without having its session")
            .edit(
                "CommandExecutor",
                "if (!state.serves(batch.getSessionSlot())) {",
                "if (slot < 0) {"),
        of("skipped-write-taken-for-done", "a write that its batch has skipped is acknowledged")
            .edit(
                "BatchCall",
                "Status.STATUS_SKIPPED ? null",
                "Status.STATUS_SKIPPED ? new KvAnswer.Written(answer.group(), answer.term(), 1, true)"));
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "H57", what).in(Focus.BATCHES);
  }
}
