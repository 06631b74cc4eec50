package dev.flotilla.raft.log;

import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A reference model of the WAL: the state after each record since the last sync. After a crash, the
 * real log must be in the last synced state or a later one.
 */
final class LogModel {
  /** The immutable state of one group's log. */
  record Group(SnapshotMeta base, HardState hardState, List<String> entries) {
    long lastIndex() {
      return base.index() + entries.size();
    }
  }

  private final List<Map<Integer, Group>> history = new ArrayList<>();

  LogModel() {
    history.add(new TreeMap<>());
  }

  Map<Integer, Group> latest() {
    return history.getLast();
  }

  Group group(int group) {
    Group found = latest().get(group);
    if (found == null) {
      throw new IllegalArgumentException("no group " + group);
    }
    return found;
  }

  void create(int group, SnapshotMeta base) {
    put(group, new Group(base, HardState.INITIAL, List.of()));
  }

  void remove(int group) {
    Map<Integer, Group> next = new TreeMap<>(latest());
    next.remove(group);
    history.add(next);
  }

  void setHardState(int group, HardState hardState) {
    Group old = group(group);
    put(group, new Group(old.base, hardState, old.entries));
  }

  /** One state for each entry: a crash may come between them. */
  void append(int group, List<Entry> entries) {
    for (Entry entry : entries) {
      Group old = group(group);
      int keep = (int) (entry.index() - old.base.index() - 1);
      List<String> all = new ArrayList<>(old.entries.subList(0, keep));
      all.add(Logs.describe(entry));
      put(group, new Group(old.base, old.hardState, all));
    }
  }

  void compactTo(int group, SnapshotMeta base) {
    Group old = group(group);
    int dropped = (int) (base.index() - old.base.index());
    put(
        group,
        new Group(
            base, old.hardState, List.copyOf(old.entries.subList(dropped, old.entries.size()))));
  }

  void resetTo(int group, SnapshotMeta base) {
    put(group, new Group(base, group(group).hardState, List.of()));
  }

  /** The latest state is durable: earlier ones must not be seen again. */
  void synced() {
    Map<Integer, Group> latest = latest();
    history.clear();
    history.add(latest);
  }

  /** Asserts that the recovered state is one of the possible states, and discards the others. */
  void recoveredTo(Map<Integer, Group> found) {
    if (!history.contains(found)) {
      throw new AssertionError(
          "recovered\n  "
              + found
              + "\nwhich is none of the "
              + history.size()
              + " possible states, from\n  "
              + history.getFirst()
              + "\nto\n  "
              + latest());
    }
    history.clear();
    history.add(found);
  }

  private void put(int group, Group state) {
    Map<Integer, Group> next = new TreeMap<>(latest());
    next.put(group, state);
    history.add(next);
  }

  static Map<Integer, Group> of(WriteAheadLog log) {
    Map<Integer, Group> groups = new TreeMap<>();
    for (int id : log.groups()) {
      GroupLog group = log.group(id).orElseThrow();
      groups.put(id, new Group(group.base(), group.hardState(), Logs.all(group)));
    }
    return groups;
  }
}
