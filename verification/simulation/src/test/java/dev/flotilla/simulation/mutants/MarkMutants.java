package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the marks by which WATCH notices that an absent key was created. */
final class MarkMutants {
  private MarkMutants() {}

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "WATCH", what).in(Focus.WATCHED_ABSENT_KEYS).within(40);
  }

  private static Mutant scripted(String name, String what) {
    return of(name, what).in(Focus.MARK_RULES).within(3);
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
            .edit("MarkTable", "mark == null ? nextRevision :", "mark == null ? 1 :"),
        of("mark-unchecked-by-exec", "an EXEC does not compare the mark that it reads")
            .edit("JobContext", "key.absentSince > absentSince", "false"),
        of("mark-unchecked-at-commit", "an EXEC misses a creation between its read and its commit")
            .edit("CommitPlan", "key.validatesAbsentSince ? key.absentSince : 0", "0"),
        of("mark-number-repeats", "a key that is marked again gets its earlier number")
            .edit("MarkTable", "absentSince(slot, key, nextRevision), nowMillis", "1, nowMillis"),
        of("mark-not-stored", "any write in the slot of a watched key aborts the EXEC")
            .edit("JobContext", "unmarked.add(key.name);", ""),
        scripted("mark-swept", "the removal of a flushed record drops the mark")
            .edit("RecordStore", "if (after != null) { marks()", "{ marks()"),
        of("mark-lost-in-move", "the new owner of a slot lacks its marks")
            .edit(
                "MarkTable",
                "public void removeAll(",
                """
                public void removeIn(RecordStore store, BitSet slots) {
                  List.copyOf(byId.values()).stream()
                      .filter(mark -> slots.get(mark.slot()))
                      .forEach(mark -> remove(store, mark));
                }
                public void removeAll(
                """)
            .edit(
                "MoveExecutor",
                "state.acquireSlots(",
                "store.marks().removeIn(store, incoming.slots()); state.acquireSlots(")
            .in(Focus.MOVING_WATCHES),
        of("mark-restored", "a restore copies the marks")
            .edit("KvRestore", "KeyCodec.isMark(key)", "false")
            .in(Focus.CUT_WATCHES),
        of("mark-restored-in-place", "a restore that reuses a group's files keeps the marks")
            .edit("KvRestore", "records.marks().removeAll(records);", "")
            .in(Focus.CUT_WATCHES),
        of("mark-numbers-restored", "the numbers of marks repeat after a restore")
            .edit("KvRestore", "state.raiseRevision(slot, origin.index())", "{}")
            .in(Focus.CUT_WATCHES),
        scripted("marks-unbounded", "a group stores any number of marks")
            .edit("MarkTable", "byId.size() < Math.max(", "0 < Math.max("),
        scripted("newest-mark-evicted", "a full table evicts its newest marks")
            .edit("MarkTable", "oldestFirst.stream()", "oldestFirst.reversed().stream()"),
        scripted("mark-never-renewed", "a later WATCH does not prolong the mark")
            .edit("MarkTable", "- nowMillis > MIN_LIFE_MILLIS", "> nowMillis"),
        scripted("mark-renumbered", "the renewal of a mark breaks the earlier watches")
            .edit(
                "MarkTable",
                "absentSince(slot, key, nextRevision), nowMillis",
                "nextRevision, nowMillis"));
  }
}
