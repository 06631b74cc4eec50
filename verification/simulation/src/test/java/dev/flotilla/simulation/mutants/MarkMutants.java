package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the marks by which WATCH notices that an absent key was created. */
final class MarkMutants {
  private MarkMutants() {}

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "WATCH", what).in(Focus.WATCHED_ABSENT_KEYS).within(40);
  }

  static List<Mutant> all() {
    return List.of(
        of("mark-survives-creation", "creating a key leaves its mark")
            .edit("RecordStore", "marks().onCreated(this, key);", ""),
        of("transient-key-is-not-sent", "a batch hides that it has created and deleted a key")
            .edit(
                "WriteBuffer",
                "hasMarks && version.item() == null",
                "false && version.item() == null"),
        of("mark-survives-transient-key", "a delete that follows a creation leaves the mark")
            .edit("KeyValues", "records.marks().onCreated(records, key);", ""),
        of("missing-mark-proves-absence", "a key without a mark counts as never created")
            .edit("MarkTable", "mark == null ? nextRevision :", "mark == null ? 1 :"));
  }
}
