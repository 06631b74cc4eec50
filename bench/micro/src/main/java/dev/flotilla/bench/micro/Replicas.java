package dev.flotilla.bench.micro;

import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/** Fixtures for a group of three in steady state: all replicas are registered, the term is 1. */
final class Replicas {
  static final int GROUP = 1;
  static final long TERM = 1;

  /** The timestamp of every entry, milliseconds since 1970. */
  static final long STAMP_MILLIS = 1_700_000_000_000L;

  private Replicas() {}

  static long incarnation(int node) {
    return 0x5eed_0000_0000_0000L + node;
  }

  static Membership membership() {
    TreeMap<Integer, Member> members = new TreeMap<>();
    for (int node = 1; node <= 3; node++) {
      members.put(
          node, new Member(node, incarnation(node), "node-" + node + ".example:7000", false, 0));
    }
    return Membership.ofVoters(Set.of(1, 2, 3)).withMembers(members);
  }

  /** Where the group's log begins. */
  static SnapshotMeta base() {
    return new SnapshotMeta(0, 0, membership());
  }

  /** Entries that follow an index. They share the payload array, which must not be modified. */
  static List<Entry> entriesAfter(long index, int count, byte[] payload) {
    List<Entry> entries = new ArrayList<>(count);
    for (int i = 1; i <= count; i++) {
      entries.add(new Entry(index + i, TERM, EntryKind.COMMAND, STAMP_MILLIS, payload));
    }
    return entries;
  }
}
