package dev.flotilla.backup.recover;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangePages;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.mvcc.MvccRestore;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.kv.v1.SlotReport;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@link InitialState} of the metadata group: that of the newest surviving log, with the newest
 * layout found in that log or on any node. The slot table is corrected from the slots and moves
 * that the groups report, and gets a higher epoch.
 */
final class MetaInitialState implements InitialState {
  private static final ByteString LAYOUT_PREFIX = ByteString.copyFromUtf8(StateKeys.PREFIX);

  private final ClusterSurvey survey;
  private final GroupSpec meta;
  private final @Nullable Replay replayed;
  private final List<ReportedSlots> ownerships;
  private final ClusterState layout;

  private MetaInitialState(
      ClusterSurvey survey,
      GroupSpec meta,
      @Nullable Replay replayed,
      List<ReportedSlots> ownerships)
      throws IOException {
    this.survey = survey;
    this.meta = meta;
    this.replayed = replayed;
    this.ownerships = ownerships;
    this.layout =
        (replayed == null ? Optional.<ClusterState>empty() : layoutOf(replayed))
            .filter(logged -> isSuccessor(logged, survey.state()))
            .orElse(survey.state());
  }

  /**
   * Collects the inputs of the state.
   *
   * @param replayed the replay of the group's newest log, or null if no log survives
   * @param acceptOpenAccess whether the cluster may restart without its users and roles
   */
  static MetaInitialState of(
      RecoveryPorts ports,
      ClusterSurvey survey,
      GroupSpec meta,
      @Nullable Replay replayed,
      SurvivingLogs survivingLogs,
      boolean acceptOpenAccess)
      throws IOException {
    if (replayed == null && !acceptOpenAccess) {
      throw new RecoveryRefused(
          "No copy is left of meta. The nodes know the layout, but not the users and roles.",
          "Name a backup with --archive. With --open, everybody may do everything until you run"
              + " flotilla access enable.");
    }
    return new MetaInitialState(
        survey, meta, replayed, collectOwnerships(ports, survey, survivingLogs));
  }

  /** Returns the groups that can own slots. */
  static List<GroupSpec> shardedGroups(ClusterState state) {
    return state.groupSpecs().values().stream()
        .filter(spec -> spec.getKind() == GroupKind.GROUP_KIND_KV)
        .filter(spec ->
            spec.getState() == GroupState.GROUP_STATE_ACTIVE
                || spec.getState() == GroupState.GROUP_STATE_DRAINING)
        .toList();
  }

  /**
   * Collects each sharded group's slot ownership. A group without a leader must be permanently
   * lost, because a group that is only down could return with slots other than those assigned here.
   */
  private static List<ReportedSlots> collectOwnerships(
      RecoveryPorts ports, ClusterSurvey survey, SurvivingLogs survivingLogs) throws IOException {
    List<ReportedSlots> ownerships = new ArrayList<>();
    List<GroupSpec> lost = new ArrayList<>();
    for (GroupSpec group : shardedGroups(survey.state())) {
      QuorumStatus quorum = QuorumStatus.of(survey, group.getId());
      if (quorum.leader().isPresent()) {
        SlotReport report = ports.readSlots(survey.address(quorum.leader().get()), group.getId());
        ownerships.add(ReportedSlots.of(group.getId(), /* hasLeader= */ true, report));
      } else {
        quorum.requireQuorumLost(survey);
        lost.add(group);
      }
    }
    for (GroupSpec group : lost) {
      // A single lost group owns all slots that the others do not, so its log need not be read.
      List<LogSource> logs = lost.size() == 1 ? List.of() : survivingLogs.logs(group.getId());
      SlotReport report =
          logs.isEmpty()
              ? SlotReport.getDefaultInstance()
              : ((KvStateMachine) survivingLogs.replay(group, logs.getFirst()).machine())
                  .slotReport();
      ownerships.add(ReportedSlots.of(group.getId(), /* hasLeader= */ false, report));
    }
    return ownerships;
  }

  private static Optional<ClusterState> layoutOf(Replay meta)
      throws InvalidProtocolBufferException {
    RangePages pages =
        new RangePages(
            RangeRequest.newBuilder()
                .setKey(LAYOUT_PREFIX)
                .setRangeEnd(KeyInterval.afterPrefix(LAYOUT_PREFIX))
                .build());
    long revision = 0;
    for (Optional<RangeRequest> next = Optional.of(pages.first()); next.isPresent(); ) {
      byte[] query = Query.newBuilder().setRange(next.get()).build().toByteArray();
      QueryResult page = QueryResult.parseFrom(meta.machine().query(query, 0));
      revision = page.getRevision();
      next = pages.add(page.getRange());
    }
    return ClusterState.of(new MetaCopy(revision, MetaCopy.of(pages.response()).entries()));
  }

  /**
   * Returns whether the replayed state is a successor of the state that the nodes have seen. A
   * higher revision is not enough, because the tail of a deposed leader's log may have diverged.
   */
  private static boolean isSuccessor(ClusterState logged, ClusterState seen) {
    return logged.revision() > seen.revision()
        && seen.rawEntries().entries().entrySet().stream()
            .filter(entry ->
                entry.getKey().startsWith(StateKeys.GROUP_SPECS)
                    || entry.getKey().startsWith(StateKeys.NODES))
            .allMatch(entry ->
                logged.revisionOf(entry.getKey()) > seen.revision()
                    || entry.getValue().equals(logged.rawEntries().entries().get(entry.getKey())));
  }

  @Override
  public List<String> warnings() {
    List<String> notes = new ArrayList<>();
    notes.add(
        replayed == null
            ? "Its users, roles and tokens are lost, so everybody may do everything."
            : "Users, roles and tokens are as they were then, so check those revoked later.");
    TableCorrection.Result corrected =
        correctTable(survey.state().slotTableRecord().getEpoch() + 1);
    if (!corrected.reassigned().isEmpty()) {
      notes.add(
          "The table had missed that %s moved, and is corrected from the groups."
              .formatted(KvInitialState.formatSlotCount(corrected.reassigned().cardinality())));
    }
    return notes;
  }

  /**
   * Corrects the slot table that the nodes have seen. The replayed table is not used, because the
   * migration decisions at the end of the log may be uncommitted.
   */
  private TableCorrection.Result correctTable(long epoch) {
    return TableCorrection.of(survey.state(), ownerships, epoch);
  }

  /** Returns the highest revision, epoch or move id, above which the recovered group resumes. */
  @Override
  public long highestCounter() {
    long highest = Math.max(layout.revision(), layout.slotTableRecord().getEpoch());
    for (ReportedSlots group : ownerships) {
      highest = Math.max(highest, group.report().getEpoch());
      highest =
          Math.max(highest, Math.max(group.outgoingMove().getId(), group.incomingMove().getId()));
    }
    return replayed == null
        ? highest
        : Math.max(highest, MvccRestore.highestCounter(replayed.engine()));
  }

  /**
   * Builds the state, whose log index and revision restart at {@code origin}. Every layout key is
   * rewritten at that higher revision, so that any conditional change based on an older state
   * fails.
   */
  @Override
  public KvEngine build(AppliedPosition origin, List<Integer> initialVoters, KvEngine empty)
      throws IOException {
    ClusterState corrected = MetaChanges.correct(layout, correctTable(origin.index())).result();
    StateChange change = MetaChanges.fence(corrected, meta.getId(), survey.lost());
    Members.Builder members = Members.newBuilder().setTerm(origin.term()).setIndex(origin.index());
    for (int node : initialVoters) {
      members.addMembersBuilder().setNode(node).setAddress(survey.address(node)).setVoter(true);
    }
    GroupLayout before = Objects.requireNonNull(corrected.groups().get(meta.getId()));
    change.put(before.toBuilder().setMembers(members).build());

    SortedMap<String, ByteString> keys = new TreeMap<>();
    change.result().rawEntries().entries().forEach((key, entry) -> keys.put(key, entry.value()));
    KvEngine engine = empty;
    if (replayed != null) {
      // A recovery starts a new generation, whose backup record keeps only the earlier ones' ids.
      BackupRecords.serializedChildOf(MvccRestore.valueOf(replayed.engine(), BackupRecords.KEY))
          .ifPresent(record -> keys.put(BackupRecords.KEY, record));
      deleteOldRecords(replayed);
      engine = replayed.engine();
    }
    // Rewrite the access rules, because a running balancer accepts them only at a newer revision
    // than it has seen.
    keys.put(
        StateKeys.ACCESS, MvccRestore.valueOf(engine, StateKeys.ACCESS).orElse(ByteString.EMPTY));
    MvccRestore.rebase(engine, origin, keys);
    return engine;
  }

  /** Deletes the old layout, and the backup record, which refers to positions in the old log. */
  private static void deleteOldRecords(Replay meta) throws IOException {
    TxnRequest.Builder txn = new MetaTransaction().delete(BackupRecords.KEY).toProto().toBuilder();
    txn.addSuccessBuilder()
        .getRequestDeleteRangeBuilder()
        .setKey(LAYOUT_PREFIX)
        .setRangeEnd(KeyInterval.afterPrefix(LAYOUT_PREFIX));
    AppliedPosition last = meta.position();
    byte[] command = Command.newBuilder().setTxn(txn).build().toByteArray();
    meta.apply(
        List.of(
            new CommittedEntry(
                last.index() + 1, last.term(), 0, /* fromClients= */ true, List.of(command))));
    if (layoutOf(meta).isPresent()) {
      throw new IOException("the old layout cannot be deleted from the copy of meta");
    }
  }
}
