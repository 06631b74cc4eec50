package dev.flotilla.backup.recover;

import static dev.flotilla.backup.recover.RecoveryScene.META;
import static dev.flotilla.backup.recover.RecoveryScene.SOURCE;
import static dev.flotilla.backup.recover.RecoveryScene.TARGET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.recovery.v1.LogPosition;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.replica.ReplicaCopies;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class GroupRecoveryTest {
  private RecoveryScene cluster = new RecoveryScene();
  private ModelNodes nodes = new ModelNodes(cluster);

  GroupRecoveryTest() throws IOException {}

  private static RecoveryRequest request(String group, String... lost) {
    return new RecoveryRequest(group, List.of(lost), List.of(), false, false, 0);
  }

  private void refuses(RecoveryRequest request, String message) {
    assertThatThrownBy(() -> nodes.plan(request))
        .isInstanceOf(RecoveryRefused.class)
        .hasMessageContaining(message);
    assertThat(nodes.changes).isEmpty();
  }

  private List<String> removedNodes() {
    return cluster.state().nodes().values().stream()
        .filter(ClusterSurvey::isRemoved)
        .map(NodeSpec::getName)
        .toList();
  }

  @Test
  void appliesEntriesThatTheSurvivorDidNotKnowAsCommitted() throws IOException {
    cluster.put("a", "1");
    long revision = cluster.put("a", "2").orElseThrow().revision();
    nodes.loseMajority(SOURCE, 0);

    String said = nodes.recover("g1", false);

    assertThat(cluster.get("a")).isEqualTo("2");
    assertThat(cluster.put("a", "3").orElseThrow().revision())
        .isGreaterThan(revision)
        .isGreaterThan(RecoveryScene.START_MILLIS * 1_000);
    assertThat(said)
        .contains(
            "The newest log is the replica on n1, up to entry 4 of term 1.",
            "also the last 3 entries, which are not known to be committed.",
            "The cluster removes n2 and n3.",
            "The old data stays in kept/g1-1-4-1 on n1");
    assertThat(removedNodes()).containsExactly("n2", "n3");
    assertThat(cluster.state().members(SOURCE)).extracting(Member::getNode).hasSize(3).contains(1);
    assertThat(nodes.disk(1).list("copies")).isEmpty();
  }

  /**
   * Places g1 on n1 to n4 and then loses n1 and n2. n3 and n4 lag by the given numbers of entries.
   */
  private void loseHalfOfFour(int thirdLag, int fourthLag) throws IOException {
    KvOptions options =
        new KvOptions(1, cluster.state().slots().ranges(SOURCE), KvSettings.DEFAULT);
    ModelGroup group =
        new ModelGroup(SOURCE, List.of(1, 2, 3, 4), options, new AppliedPosition(0, 0), null);
    group.lagByNode.putAll(Map.of(1, 0, 2, 0, 3, thirdLag, 4, fourthLag));
    group.elect();
    cluster.groups.put(SOURCE, group);
    nodes = new ModelNodes(cluster);
    cluster.put("a", "1");
    cluster.put("a", "2");
    group.serves = false;
    nodes.down.addAll(List.of(1, 2));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void halfOfTheVotersHaveEveryAcknowledgedWrite(int thirdLag) throws IOException {
    loseHalfOfFour(thirdLag, 1 - thirdLag);

    assertThat(nodes.recover("g1", false))
        .contains("No acknowledged write is lost")
        .doesNotContain("LOST", "left in part");
    assertThat(cluster.get("a")).isEqualTo("2");
  }

  @Test
  void aVoterOnAnEmptyDiskDoesNotCountTowardsTheHalf() throws IOException {
    loseHalfOfFour(0, 1);
    cluster.group(SOURCE).lagByNode.remove(3);

    assertThat(nodes.recover("g1", false)).contains("Any later write is LOST", "left in part");
    assertThat(cluster.get("a")).isEqualTo("1");
  }

  @Test
  void thePlanWarnsOfLostWritesWhileMembershipIsUnsettled() throws IOException {
    loseHalfOfFour(0, 0);
    cluster.group(SOURCE).membershipSettled = false;

    try (RecoveryPlan plan = nodes.plan("g1", false)) {
      assertThat(plan.describe()).anyMatch(line -> line.contains("Any later write is LOST"));
    }
  }

  private CommandResult execute(Command.Builder command) throws IOException {
    byte[] bytes = command.build().toByteArray();
    return CommandResult.parseFrom(cluster.group(SOURCE).apply(bytes, true, cluster.millis()));
  }

  @Test
  void keepsLocksAndDecisionsAndWarnsOfHalfTransactions() throws IOException {
    Attempt locking = Attempt.newBuilder().setBallot(1).setAnchorSlot(5).build();
    Command.Builder prepare = Command.newBuilder();
    Part.Builder part = prepare.getPrepareBuilder().setAttempt(locking).getPartBuilder();
    part.addOpsBuilder().getAddBuilder().setKey(ByteString.copyFromUtf8("a")).setDelta(7);
    List<SlotLock> locks = execute(prepare).getLocksList();
    Command.Builder commit = Command.newBuilder().setClientIdLow(1).setSeq(1);
    commit.getCommitBuilder().setAttempt(locking).setKeep(Keep.KEEP_OUTCOME).addAllLocks(locks);
    part = commit.getCommitBuilder().getPartBuilder();
    part.addOpsBuilder().getAddBuilder().setKey(ByteString.copyFromUtf8("b")).setDelta(1);
    assertThat(execute(commit).getLocksList()).isEqualTo(locks).hasSize(1);
    nodes.loseMajority(SOURCE, 0);

    assertThat(nodes.recover("g1", false))
        .contains("may be left in part", "Only flotilla restore keeps each transaction whole.");

    Command.Builder abort = Command.newBuilder();
    abort.getAbortBuilder().setAttempt(locking);
    assertThat(execute(abort).getLocksList()).isEqualTo(locks);
    Command.Builder resolve = Command.newBuilder();
    resolve.getResolveBuilder().setAttempt(locking).addAllLocks(locks);
    assertThat(cluster.group(SOURCE).machine.unfinished().locks()).isEqualTo(1);
    execute(resolve);
    assertThat(cluster.get("a")).isEqualTo("7");
  }

  @Test
  void refusesWhileAQuorumOrALostNodeAnswers() {
    refuses(request("g1"), "g1 has a leader, n1");
    refuses(request("g1", "n2", "n3"), "n2 and n3 answer, so they are not lost");
    nodes.down.add(3);
    refuses(request("g1", "n3"), "g1 has a leader, n1");
    cluster.group(SOURCE).serves = false;
    refuses(request("g1", "n3"), "A majority of g1 answers");
    refuses(request("meta", "n3"), "meta has a leader");
  }

  @Test
  void refusesUntilEverySilentVoterIsGivenUp() {
    nodes.loseMajority(SOURCE, 0);
    refuses(request("g1"), "n2 and n3 of g1 do not answer");
    refuses(request("g1", "n2"), "n3 of g1 does not answer");
    refuses(request("g1", "n2", "n33"), "no node n33");
    refuses(request("g11", "n2", "n3"), "no group g11");
    refuses(
        new RecoveryRequest("g1", List.of("n2", "n3"), List.of("n1", "n2"), false, false, 0),
        "n2 does not answer, so it cannot found g1");
  }

  @Test
  void metaMustBeRecoveredFirstWithAllLostNodesNamed() throws IOException {
    nodes.loseMajority(SOURCE, 0);
    nodes.loseMajority(META, 0);
    refuses(request("g1", "n2", "n3", "n8", "n9"), "meta has no majority either");
    refuses(request("meta", "n8", "n9"), "n2 and n3 of g1 do not answer");

    assertThat(nodes.recover("meta", false))
        .contains("g1 has no majority either. It needs: flotilla recover g1");
    assertThat(removedNodes()).containsExactly("n2", "n3", "n8", "n9");

    try (RecoveryPlan plan = nodes.plan(request("g1"))) {
      plan.execute();
    }
    assertThat(cluster.put("a", "1")).isPresent();
  }

  @Test
  void slotsThatAreGoneAreNamedAndStartEmptyOnlyIfThatIsAccepted() throws IOException {
    cluster.addTarget();
    cluster.startMover();
    cluster.settle("before the loss");
    int slots = cluster.state().slots().slotCount(TARGET);
    int first = cluster.state().slots().ranges(TARGET).getFirst().from();
    nodes.loseMajority(TARGET, cluster.group(TARGET).log.size() - 2);

    refuses(request("g2", "n5", "n6"), "No copy is left of " + slots + " slots of g2: " + first);
    assertThat(nodes.disk(4).list("copies")).isEmpty();

    assertThat(nodes.recover("g2", true)).contains("Their keys are lost, and they start empty.");
    cluster.settle("after the recovery");
  }

  @Test
  void metaKeepsItsUsersAtANewRevisionAndForgetsTheArchivesProgress() throws IOException {
    ByteString users = ByteString.copyFromUtf8("users");
    cluster.write(new MetaTransaction().put(BackupRecords.KEY, users).put(StateKeys.ACCESS, users));
    long before = cluster.state().revision();
    nodes.loseMajority(META, 0);

    nodes.recover("meta", false);

    var access = cluster.readMeta(StateKeys.ACCESS).entries().get(StateKeys.ACCESS);
    assertThat(access.value()).isEqualTo(users);
    assertThat(access.revision()).isGreaterThan(before + 1_000_000);
    assertThat(cluster.readMeta(BackupRecords.KEY).entries()).isEmpty();
  }

  @Test
  void aRecoveredMetaKnowsTheGenerationThatItDescendsFrom() throws IOException {
    ByteString record = BackupRecord.newBuilder().setGeneration(7).build().toByteString();
    cluster.write(new MetaTransaction().put(BackupRecords.KEY, record));
    nodes.loseMajority(META, 0);

    nodes.recover("meta", false);

    assertThat(cluster.readMeta(BackupRecords.KEY).entries().values())
        .map(entry -> BackupRecord.parseFrom(entry.value()))
        .containsExactly(BackupRecord.newBuilder().addAncestors(7).build());
  }

  @Test
  void metaKeepsAChangeThatOnlyTheEndOfItsLogHas() throws IOException {
    cluster.write(new MetaTransaction().put("other", ByteString.EMPTY));
    cluster.addTarget();
    nodes.loseMajority(META, 0);
    nodes.layoutLag = 1;

    nodes.recover("meta", false);

    assertThat(cluster.state().groupNamed("g2").orElseThrow().getWeight()).isEqualTo(1);
  }

  @Test
  void metaWithoutACopyStartsOpenOnlyIfThatIsAccepted() {
    nodes.loseMajority(META, 0);
    nodes.down.add(7);
    refuses(request("meta", "n7", "n8", "n9"), "No copy is left of meta");
  }

  @Test
  void recoveryAbortsIfALostNodeReturnsBetweenPlanAndExecution() throws IOException {
    nodes.loseMajority(SOURCE, 0);
    try (RecoveryPlan plan = nodes.plan("g1", false)) {
      nodes.down.remove(2);
      assertThatThrownBy(plan::execute).hasMessageContaining("n2 answers");
    }
    assertThat(nodes.changes).hasSize(6).allMatch(change -> change.matches("(seal|discard) .*"));
    assertThat(removedNodes()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {SOURCE, META})
  void aRunThatIsKilledBeforeAnyChangeIsFinishedByARepeat(int group) throws IOException {
    String name = group == META ? "meta" : "g1";
    for (int limit = 0; ; limit++) {
      cluster = new RecoveryScene();
      nodes = new ModelNodes(cluster);
      cluster.put("a", "1");
      cluster.write(new MetaTransaction().put("b", ByteString.copyFromUtf8("2")));
      nodes.loseMajority(group, 0);
      if (!isKilled(name, limit)) {
        assertThat(limit).isGreaterThan(10);
        return;
      }
      // The repeat is killed at the same point.
      isKilled(name, limit);
      assertThat(isKilled(name, Integer.MAX_VALUE)).isFalse();

      assertThat(cluster.get("a")).as("killed after " + limit).isEqualTo("1");
      assertThat(cluster.readMeta("b").entries()).containsKey("b");
      assertThat(removedNodes()).isEqualTo(nodes.lostNames());
      try (RecoveryPlan again = nodes.plan(name, false)) {
        assertThat(again.isDone()).isTrue();
      }
    }
  }

  private boolean isKilled(String group, int changes) throws IOException {
    nodes.changes.clear();
    nodes.maxChanges = changes;
    nodes.pause(Duration.ofSeconds(1));
    try {
      nodes.recover(group, false);
      return false;
    } catch (ModelNodes.Killed e) {
      return true;
    }
  }

  @Test
  void aDamagedCopyIsRefused() throws IOException {
    cluster.put("a", "1");
    nodes.loseMajority(SOURCE, 0);
    ReplicaCopy copy = nodes.copyReplica("host:1", SOURCE, false);
    LogPosition end = ReplicaCopies.endOf(copy);
    ReplicaCopy kept = new ReplicaCopies(nodes.disk(1)).keep(copy, end.getTerm(), end.getIndex());
    cluster.group(SOURCE).lagByNode.remove(1);
    nodes.disk(1).flipBit(kept.getFolder() + "/" + kept.getFilesList().getLast().getName(), 20, 1);

    assertThatThrownBy(() -> nodes.plan("g1", true)).hasMessageContaining("fails its checksum");
  }

  @Test
  void anArchiveOfAnotherFoundingOrFromBeforeARestoreIsRefused() throws IOException {
    ClusterState state = cluster.state();
    Map<String, ByteString> meta = new TreeMap<>();
    Function<String, Optional<ByteString>> archived = key -> Optional.ofNullable(meta.get(key));
    NodeSpec node = state.nodes().get(2);

    meta.put(StateKeys.NODES + 2, node.toBuilder().setIncarnation(7).build().toByteString());
    assertThatThrownBy(() -> ArchivedLog.requireSameHistory(archived, state, "/b", false))
        .hasMessageContaining("know none of this cluster's disks");
    ArchivedLog.requireSameHistory(archived, state, "/b", true);

    meta.put(StateKeys.NODES + 2, node.toByteString());
    ArchivedLog.requireSameHistory(archived, state, "/b", false);

    meta.put(StateKeys.GENERATION, ByteString.copyFromUtf8("abc"));
    assertThatThrownBy(() -> ArchivedLog.requireSameHistory(archived, state, "/b", true))
        .hasMessageContaining("A restore lies between");
  }

  private RecoveryPlan planWith(ArchiveRig rig) throws IOException {
    RestorePoint end = rig.archive.choose(new RestoreGoal.End(), (String) null);
    return new GroupRecovery(
            nodes,
            new ArchivedLog(rig.archive, end, false),
            Workspace.inMemory(ArchiveRig.disk()),
            ArchiveRig.SILENT)
        .plan(request("g1", "n2", "n3"));
  }

  /** Starts an archive with an empty cluster name, to match the model cluster. */
  private static ArchiveRig archiving() throws IOException {
    ArchiveRig rig = new ArchiveRig(new FakeSource("", 1), new MemoryTarget());
    rig.start();
    rig.rounds(2);
    return rig;
  }

  private void putRecordOf(ArchiveRig rig) {
    ByteString record = rig.cluster.readBackupRecord().getRecord().toByteString();
    cluster.write(new MetaTransaction().put(BackupRecords.KEY, record));
  }

  @Test
  void anArchiveWithCutsThatMetaDoesNotKnowIsRefused() throws IOException {
    ArchiveRig rig = archiving();
    putRecordOf(rig);
    RestorePoint known = rig.archive.choose(new RestoreGoal.End(), (String) null);
    new ArchivedLog(rig.archive, known, false).requireNotAheadOfCluster(nodes);
    rig.rounds(5);
    nodes.loseMajority(SOURCE, 0);
    assertThatThrownBy(() -> planWith(rig))
        .hasMessageContainingAll("cuts that this cluster does not know", "put back");
  }

  @Test
  void aLongerArchiveIsRefusedIfASurvivorWasWrittenToLater() throws IOException {
    ArchiveRig rig = archiving();
    rig.rounds(8);
    putRecordOf(rig);
    cluster.runUntil(Duration.ofMinutes(2), () -> false);
    cluster.put("a", "1");
    nodes.loseMajority(SOURCE, 0);
    assertThatThrownBy(() -> planWith(rig)).hasMessageContainingAll("later write", "put back");
  }

  // ---- choosing the newest log ----

  /** The positions are pairs of term and index: the state's, then the end of each later term. */
  private static SurvivorLog log(long commitIndex, long... positions) {
    ReplicaCopy.Builder copy = ReplicaCopy.newBuilder().setCommitIndex(commitIndex);
    copy.getStateBuilder().setTerm(positions[0]).setIndex(positions[1]);
    for (int i = 2; i < positions.length; i += 2) {
      copy.addTermEndsBuilder().setTerm(positions[i]).setIndex(positions[i + 1]);
    }
    return new SurvivorLog("a log", copy.build(), _ -> ByteString.EMPTY);
  }

  @Test
  void theLaterTermWinsAndThenTheLongerLog() {
    SurvivorLog longer = log(10, 1, 10, 1, 90);
    SurvivorLog later = log(10, 1, 10, 1, 20, 2, 25);
    SurvivorLog latest = log(10, 1, 10, 1, 20, 2, 26);
    assertThat(LogSource.newest(List.of(longer, later))).contains(later);
    assertThat(LogSource.newest(List.of(latest, longer, later))).contains(latest);
  }

  /** Figure 8 of the Raft paper: entry 50 of term 1 was committed in term 3. */
  @Test
  void aLaterTermDoesNotWinAgainstACommittedEntryThatItLacks() {
    SurvivorLog deposed = log(10, 1, 10, 1, 20, 2, 60);
    SurvivorLog committed = log(50, 1, 10, 1, 50);
    SurvivorLog archived = log(0, 1, 50);
    SurvivorLog beyond = log(10, 1, 10, 1, 50, 3, 51);
    assertThat(LogSource.newest(List.of(deposed, committed))).contains(committed);
    assertThat(LogSource.newest(List.of(deposed, archived))).contains(archived);
    assertThat(LogSource.newest(List.of(deposed, archived, beyond))).contains(beyond);
  }
}
