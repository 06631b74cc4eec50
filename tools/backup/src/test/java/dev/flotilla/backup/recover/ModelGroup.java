package dev.flotilla.backup.recover;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.recovery.v1.LogPosition;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.apply.EntryPages;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.replica.ReplicaCopies;
import dev.flotilla.raft.request.CommandFrame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One history of a group: a log, a real state machine, and how much of the log each node has. */
final class ModelGroup {
  final int id;
  final List<Integer> voters;
  final AppliedPosition origin;
  final List<Entry> log = new ArrayList<>();
  final StateMachine machine;

  /** Maps each node with a replica to the number of entries missing from the end of its log. */
  final SortedMap<Integer, Integer> lagByNode = new TreeMap<>();

  boolean serves;
  boolean membershipSettled = true;
  private boolean hasServed;
  private final @Nullable KvOptions options;
  private final byte @Nullable [] seed;

  /**
   * @param options null for {@code meta}
   * @param seed the image at the origin; null for a new group
   */
  ModelGroup(
      int id,
      List<Integer> voters,
      @Nullable KvOptions options,
      AppliedPosition origin,
      byte @Nullable [] seed)
      throws IOException {
    this.id = id;
    this.voters = voters;
    this.options = options;
    this.origin = origin;
    this.seed = seed;
    this.machine = open(new SimulatedDisk());
  }

  boolean isKv() {
    return options != null;
  }

  private StateMachine open(Disk disk) throws IOException {
    disk.deleteRecursively("state");
    InMemoryEngine engine = new InMemoryEngine(disk, "state");
    StateMachine opened =
        options != null
            ? new KvStateMachine(engine, options)
            : new MvccStateMachine(engine, MvccSettings.DEFAULT);
    if (seed != null) {
      disk.createDirectories("seed");
      DiskFiles.write(disk, "seed/IMAGE", ByteBuffer.wrap(seed));
      opened.install("seed");
    }
    return opened;
  }

  void elect() {
    serves = true;
    hasServed = true;
    append(EntryKind.NOOP, new byte[0], 0);
    machine.wake().filter(it -> it.atMillis() == 0).ifPresent(it -> apply(it.command(), false, 0));
  }

  byte[] apply(byte[] command, boolean fromClient, long millis) {
    byte[] frame =
        fromClient
            ? CommandFrame.encode(List.of(ByteString.copyFrom(command)))
            : CommandFrame.encodeInternal(command);
    return append(EntryKind.COMMAND, frame, millis).getFirst();
  }

  private List<byte[]> append(EntryKind kind, byte[] payload, long millis) {
    log.add(new Entry(origin.index() + log.size() + 1, origin.term() + 1, kind, millis, payload));
    return machine.apply(EntryPages.toCommittedEntries(List.of(log.getLast()))).getFirst();
  }

  private List<Entry> logOf(int node) {
    return log.subList(0, Math.max(0, log.size() - lagByNode.get(node)));
  }

  long incarnationOf(int node) {
    return origin.index() + node;
  }

  ReplicaStatus statusOf(int node) {
    long last = origin.index() + logOf(node).size();
    ReplicaStatus.Builder status =
        ReplicaStatus.newBuilder()
            .setGroup(id)
            .setRole(serves && node == lagByNode.firstKey() ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
            .setTerm(origin.term() + 1)
            .setFirstIndex(origin.index() + 1)
            .setLastIndex(last)
            .setAppliedIndex(last)
            .setIncarnation(incarnationOf(node))
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
            .setMembershipTerm(origin.term())
            .setMembershipIndex(origin.index())
            .setMembershipSettled(membershipSettled);
    for (int voter : voters) {
      status
          .addMembersBuilder()
          .setNode(voter)
          .setVoter(true)
          .setIncarnation(hasServed ? incarnationOf(voter) : 0);
    }
    return status.build();
  }

  /**
   * Copies a node's replica. Without a leader, the replica does not know that its last three
   * entries are committed.
   */
  ReplicaCopy copy(int node, Disk disk, long number) throws IOException {
    List<Entry> entries = logOf(node);
    int committed = serves ? entries.size() : Math.max(0, entries.size() - 3);
    ReplicaCopies copies = new ReplicaCopies(disk);
    String folder = copies.begin(id, number);
    ReplicaCopy.Builder copy =
        ReplicaCopy.newBuilder()
            .setFolder(folder)
            .setGroup(id)
            .setIncarnation(incarnationOf(node))
            .setTerm(origin.term() + 1)
            .setCommitIndex(origin.index() + committed);
    try (StateMachine state = open(disk)) {
      state.apply(EntryPages.toCommittedEntries(entries.subList(0, committed)));
      AppliedPosition at = state.checkpoint(ReplicaCopies.stateDirectory(folder));
      copy.setState(LogPosition.newBuilder().setTerm(at.term()).setIndex(at.index()))
          .setStateHash(state.stateHash());
    }
    if (committed < entries.size()) {
      copies.append(folder, entries.subList(committed, entries.size()));
      copy.addTermEndsBuilder()
          .setTerm(entries.getLast().term())
          .setIndex(entries.getLast().index());
    }
    return copies.finish(copy);
  }
}
