package dev.flotilla.backup.replay;

import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.StateAudit;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.mvcc.MvccAudit;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Replays one group's checkpoint and log through its state machine, in scratch space outside a
 * node.
 *
 * <p>An internal command, such as a step of a slot migration, that this release does not know fails
 * the replay, just as it stops a replica. An unknown client command is only rejected, because any
 * client could otherwise make a backup unusable by sending one. Comparing state hashes confirms
 * that the replicas rejected it too.
 */
public final class Replay implements AutoCloseable {
  /** Limits the changes that one call of the state machine holds in memory. */
  private static final int PAGE_BYTES = 1 << 20;

  private static final int PAGE_ENTRIES = 256;

  /** The slots that migrated away, and a reader of their records as of when they last left. */
  public record DepartedSlots(BitSet slots, KvCopy records) {}

  private final Workspace workspace;
  private final int group;
  private final String name;
  private final GroupKind kind;
  private final KvEngine engine;
  private final StateMachine machine;

  private final BitSet departedSlots = new BitSet();
  private @Nullable KvEngine departed;
  private boolean keepsDeparted;

  /** Starts with an empty state, before the first entry. */
  public Replay(Workspace workspace, int group, String name, GroupKind kind) throws IOException {
    this.workspace = workspace;
    this.group = group;
    this.name = name;
    this.kind = kind;
    engine = workspace.newEngine("replayed/" + group);
    // The options assign no slots, and do not matter here, because they only affect what a leader
    // proposes. Nothing watches a replay, so the buffer of watch events gets 0 bytes.
    machine =
        isKv()
            ? new KvStateMachine(engine, KvOptions.unassigned(), 0)
            : new MvccStateMachine(engine, MvccSettings.DEFAULT);
  }

  /** Loads a checkpoint from a directory of the workspace, leaving its files in place. */
  public void install(String checkpoint) throws ReplayException {
    try {
      machine.install(checkpoint);
    } catch (IllegalStateException | IllegalArgumentException e) {
      throw new ReplayException("the checkpoint of " + name + " cannot be read: " + e, e);
    }
  }

  /**
   * Starts saving the records of slots that migrate to another group. If the destination's archived
   * log ends before the slots arrived there, the saved records are the only copy.
   */
  public void keepDepartedSlots() {
    keepsDeparted = isKv();
  }

  /** Applies entries that follow {@link #position}. */
  public void apply(List<CommittedEntry> entries) throws IOException {
    List<CommittedEntry> page = new ArrayList<>();
    long bytes = 0;
    for (CommittedEntry entry : entries) {
      boolean releasesSlots =
          keepsDeparted
              && !entry.fromClients()
              && entry.commands().stream().anyMatch(KvCopy::isRelease);
      if (releasesSlots || bytes >= PAGE_BYTES || page.size() == PAGE_ENTRIES) {
        applyPage(page);
        page = new ArrayList<>();
        bytes = 0;
      }
      if (releasesSlots) {
        saveFrozenSlots();
      }
      page.add(entry);
      bytes += entry.commands().stream().mapToLong(command -> command.length).sum();
    }
    applyPage(page);
  }

  private void applyPage(List<CommittedEntry> page) throws ReplayException {
    try {
      var _ = machine.apply(page, /* maxResultBytes= */ 0);
    } catch (IllegalStateException | IllegalArgumentException e) {
      throw new ReplayException(
          "entries %d to %d of %s cannot be replayed: %s"
              .formatted(page.getFirst().index(), page.getLast().index(), name, e.getMessage()),
          e);
    }
  }

  private void saveFrozenSlots() throws IOException {
    if (departed == null) {
      departed = workspace.newEngine("departed/" + group);
    }
    KvCopy copy = new KvCopy(engine);
    copy.copyFrozenSlotsTo(departed);
    departedSlots.or(copy.frozenSlots());
  }

  public void requirePosition(long index, long term) throws ReplayException {
    if (!position().equals(new AppliedPosition(index, term))) {
      throw new ReplayException(
          "%s is at index %d of term %d, not at index %d of term %d"
              .formatted(name, position().index(), position().term(), index, term),
          null);
    }
  }

  /** Checks that the state hash equals the hash that a replica had at the same position. */
  public void requireHash(long expected) throws ReplayException {
    if (machine.stateHash() != expected) {
      throw new ReplayException(
          "%s has the state hash %016x at index %d, but its replica had %016x"
              .formatted(name, machine.stateHash(), position().index(), expected),
          null);
    }
  }

  /** Reads every record, and checks the hash, the counts and the indexes against them. Slow. */
  public void auditRecords() throws ReplayException {
    StateMachine.Size size = machine.size();
    boolean matches;
    if (machine instanceof KvStateMachine kv) {
      StateAudit audit = kv.audit();
      matches =
          audit.indexesMatch()
              && audit.stateHash() == kv.stateHash()
              && audit.keys() == kv.stats().keys() // unlike the size, both include flushed keys
              && audit.keyBytes() == size.bytes();
    } else {
      MvccAudit audit = ((MvccStateMachine) machine).audit();
      matches =
          audit.stateHash() == machine.stateHash()
              && size.equals(new StateMachine.Size(audit.keys(), audit.keyBytes()));
    }
    if (!matches) {
      throw new ReplayException(
          "the records of %s at index %d do not match its hash, its counts or its indexes"
              .formatted(name, position().index()),
          null);
    }
  }

  public int group() {
    return group;
  }

  public String name() {
    return name;
  }

  /** Returns whether the group stores sharded keys, rather than an etcd-style MVCC keyspace. */
  public boolean isKv() {
    return kind != GroupKind.GROUP_KIND_MVCC;
  }

  public AppliedPosition position() {
    return machine.applied();
  }

  public StateMachine machine() {
    return machine;
  }

  /** After a direct write to the engine, {@link #machine} must no longer be used. */
  public KvEngine engine() {
    return engine;
  }

  /** Returns the slots saved since {@link #keepDepartedSlots} was called, if any. */
  public Optional<DepartedSlots> departed() {
    return Optional.ofNullable(departed)
        .map(saved -> new DepartedSlots((BitSet) departedSlots.clone(), new KvCopy(saved)));
  }

  @Override
  public void close() {
    machine.close();
    if (departed != null) {
      departed.close();
    }
  }
}
