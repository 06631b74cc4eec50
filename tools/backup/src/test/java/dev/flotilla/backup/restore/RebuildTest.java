package dev.flotilla.backup.restore;

import static dev.flotilla.backup.restore.RecordedCluster.ETCD;
import static dev.flotilla.backup.restore.RecordedCluster.META;
import static dev.flotilla.backup.restore.RecordedCluster.START_MILLIS;
import static dev.flotilla.backup.restore.RecordedCluster.at;
import static dev.flotilla.backup.restore.RecordedGroup.putting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayException;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.KeyGrant;
import dev.flotilla.proto.access.v1.KeyspaceGrant;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.access.v1.User;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.Tick;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RebuildTest {
  private static final long LATER = START_MILLIS + 60_000;

  private static dev.flotilla.proto.mvcc.v1.Command.Builder mvcc() {
    return dev.flotilla.proto.mvcc.v1.Command.newBuilder();
  }

  private static dev.flotilla.proto.mvcc.v1.CommandResult execute(
      RecordedGroup keyspace, dev.flotilla.proto.mvcc.v1.Command.Builder command) {
    return keyspace.execute(command, dev.flotilla.proto.mvcc.v1.CommandResult.parser());
  }

  private static long put(RecordedGroup keyspace, String key, ByteString value) {
    return execute(keyspace, mvcc().setTxn(new MetaTransaction().put(key, value).toProto()))
        .getRevision();
  }

  private static long grant(RecordedGroup keyspace) {
    return execute(keyspace, mvcc().setGrantLease(GrantLease.newBuilder().setTtlSeconds(10)))
        .getLease();
  }

  private static List<KeyValue> keysOf(RecordedGroup keyspace) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    return keyspace
        .query(
            Query.newBuilder().setRange(RangeRequest.newBuilder().setKey(all).setRangeEnd(all)),
            QueryResult.parser())
        .getRange()
        .getResponse()
        .getKvsList();
  }

  /** Both kinds of group answer the same query. */
  private static Status watchFrom(RecordedGroup group, long position) {
    return group
        .query(
            Query.newBuilder()
                .setEvents(ReadEvents.newBuilder().setRevision(position).setFollowsMoves(true)),
            QueryResult.parser())
        .getStatus();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 5})
  void threeGroupsRestoreIntoAnyNumberWithEqualContent(int groups) throws IOException {
    RecordedCluster old = RecordedCluster.of(3);
    for (int i = 0; i < 500; i++) {
      String key = "key" + i % 400;
      old.ownerOf(key).put(putting(key, "value" + i).setTtlMillis(i % 3 * 3_600_000L));
      put(old.group(ETCD), "etcd" + i % 20, ByteString.copyFromUtf8("value" + i));
    }
    RecordedCluster restored = old.restore(groups, at(LATER));
    assertThat(restored.content()).hasSize(400).isEqualTo(old.content());
    assertThat(keysOf(restored.group(ETCD))).hasSize(20).isEqualTo(keysOf(old.group(ETCD)));
  }

  @Test
  void aGroupThatKeepsItsSlotsKeepsItsFiles() throws IOException {
    Workspace workspace = RecordedCluster.workspace();
    List<Replay> old = RecordedCluster.of(3).replay(workspace);
    RestoredCluster built =
        Rebuild.of(
            old, RecordedCluster.genesis(3).state(), at(LATER), workspace, ProgressMeter.silent());
    for (int i = 0; i < 4; i++) {
      assertThat(built.groups().get(i).engine()).isSameAs(old.get(i).engine());
    }
  }

  /** One backup is restored twice, and each cluster takes writes that the next one loses. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void indexesTermsRevisionsAndLeaseIdsNeverRepeatAcrossRestores(int groups) throws IOException {
    RecordedCluster old = RecordedCluster.of(3);
    old.put("old", "1");
    grant(old.group(ETCD));
    List<RecordedCluster> lives =
        List.of(old, old.restore(groups, at(LATER)), old.restore(groups, at(LATER + 1_000)));
    List<List<Long>> numbers = new ArrayList<>();
    List<Long> leases = new ArrayList<>();
    for (RecordedCluster life : lives) {
      for (int group : List.of(1, 2, ETCD, META)) {
        for (List<Long> earlier : numbers) {
          // The first two numbers are watch positions: a log index and an etcd revision.
          assertThat(watchFrom(life.group(group), earlier.get(group < ETCD ? 0 : 1) + 1))
              .isEqualTo(Status.STATUS_COMPACTED);
        }
      }
      List<Long> first = List.of();
      List<Long> last = List.of();
      for (int i = 0; i < 50; i++) {
        last =
            List.of(
                life.ownerOf("old").machine.applied().index(),
                put(life.group(ETCD), "lock", ByteString.EMPTY),
                life.put("old", "2"),
                life.put("in a slot that the backup never used", "2"),
                life.group(1).machine.applied().term());
        first = i == 0 ? last : first;
        leases.add(grant(life.group(ETCD)));
      }
      for (int i = 0; i < first.size() && !numbers.isEmpty(); i++) {
        assertThat(first.get(i))
            .isGreaterThan(numbers.getLast().get(i))
            .isLessThan(CounterFloor.LIMIT);
      }
      numbers.add(last);
    }
    assertThat(leases).doesNotHaveDuplicates();
  }

  @Test
  void theFloorIsAboveImportedRevisionsAndARequestedMinimum() throws IOException {
    RecordedCluster old = RecordedCluster.of(1);
    long wished = 1L << 52;
    assertThat(
            old.restore(1, new Rebuild.Options(LATER * 1_000, START_MILLIS, wished, false, 1))
                .put("a", "1"))
        .isEqualTo(wished + 1);
    old.group(1).put(putting("imported", "1").setRestoredRevision(wished));
    assertThat(old.restore(1, at(LATER)).put("imported", "2")).isGreaterThan(wished + (1L << 32));
  }

  @Test
  void aRetryOfARestoredWriteTakesNoEffectAndOneOfALostWriteRuns() throws IOException {
    RecordedCluster old = RecordedCluster.of(3);
    Command.Builder add =
        Command.newBuilder()
            .setClientIdLow(7)
            .setAdd(Add.newBuilder().setKey(ByteString.copyFromUtf8("count")).setDelta(1));
    old.ownerOf("count").execute(add.setSeq(1), CommandResult.parser());
    RecordedGroup owner = old.restore(5, at(LATER)).ownerOf("count");
    assertThat(owner.execute(add.setSeq(1), CommandResult.parser()).getNumber()).isEqualTo(1);
    assertThat(owner.execute(add.setSeq(2), CommandResult.parser()).getNumber()).isEqualTo(2);
  }

  @Test
  void keysKeepTheirDeadlinesOrTheirRemainingTime() throws IOException {
    RecordedCluster old = RecordedCluster.of(1);
    old.group(1).put(putting("short", "1").setTtlMillis(10_000));
    old.group(1).put(putting("long", "1").setTtlMillis(100_000));
    old.put("forever", "1");
    Workspace workspace = RecordedCluster.workspace();
    assertThat(
            Rebuild.of(
                    old.replay(workspace),
                    old.founded,
                    at(LATER),
                    workspace,
                    ProgressMeter.silent())
                .expiredKeys())
        .isEqualTo(1);
    assertThat(old.restore(1, at(LATER)).content()).containsOnlyKeys("long", "forever");

    assertThat(
            old.restore(1, new Rebuild.Options(LATER * 1_000, START_MILLIS, 0, true, 1))
                .content()
                .values())
        .map(key -> key.getExpiresAtMillis())
        .containsExactly(0L, LATER + 100_000, LATER + 10_000);
  }

  @Test
  void aLeaseHasItsFullTimeAgainAndThenExpires() throws IOException {
    RecordedCluster old = RecordedCluster.of(1);
    long lease = grant(old.group(ETCD));
    RecordedGroup keyspace = old.restore(1, at(LATER)).group(ETCD);
    Query.Builder describe = Query.newBuilder().setLease(GetLease.newBuilder().setId(lease));
    assertThat(keyspace.query(describe, QueryResult.parser()).getLease().getRemainingSeconds())
        .isEqualTo(10);
    keyspace.millis += 11_000;
    execute(keyspace, mvcc().setTick(Tick.getDefaultInstance()));
    assertThat(keyspace.query(describe, QueryResult.parser()).getLease().getGrantedSeconds())
        .isZero();
  }

  @Test
  void metaHasTheNewFilesLayoutAndTheOldUsersAndNothingElse() throws IOException {
    RecordedCluster old = RecordedCluster.of(3);
    ByteString access =
        AccessTable.newBuilder()
            .setEnabled(true)
            .addUsers(User.newBuilder().setName("ann"))
            .build()
            .toByteString();
    put(old.group(META), StateKeys.ACCESS, access);
    put(old.group(META), StateKeys.SLOT_MOVES + 1, ByteString.EMPTY);
    put(old.group(META), "backup/writer", ByteString.EMPTY);
    RecordedCluster restored = old.restore(2, at(LATER));

    long floor = LATER * 1_000;
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();
    for (KeyValue key : keysOf(restored.group(META))) {
      entries.put(key.getKey().toStringUtf8(), new MetaCopy.Entry(key.getValue(), floor));
      assertThat(key.getModRevision()).isEqualTo(floor);
    }
    assertThat(entries.remove(StateKeys.ACCESS)).isEqualTo(new MetaCopy.Entry(access, floor));
    ClusterState state = ClusterState.of(new MetaCopy(floor, new TreeMap<>(entries))).orElseThrow();
    assertThat(state.generation()).isEqualTo(LATER);
    assertThat(state.slots().owners()).isEqualTo(restored.founded.slots().owners());
    assertThat(List.of(state.slots().epoch(), state.slots().epochOf(1), state.slots().epochOf(2)))
        .containsOnly(floor);
    assertThat(state.requiresSecret()).isTrue();
    entries.remove(StateKeys.SECRET_REQUIRED);
    entries.remove(StateKeys.GENERATION);
    assertThat(entries.keySet()).isEqualTo(restored.founded.rawEntries().entries().keySet());
  }

  @Test
  void aGrantFollowsItsKeyspaceToItsNewId() throws IOException {
    int oldId = 7;
    Role.Builder role = Role.newBuilder().setName("viewer");
    KeyGrant jobs = KeyGrant.newBuilder().setKey(ByteString.copyFromUtf8("jobs")).build();
    role.addKeyspaceGrantsBuilder().setGroup(oldId).setKeys(jobs);
    role.addKeyspaceGrantsBuilder().setGroup(ETCD); // In the backup, a keyspace that was removed.
    RecordedCluster old = RecordedCluster.of(1);
    put(
        old.group(META),
        StateKeys.ACCESS,
        AccessTable.newBuilder().addRoles(role).build().toByteString());
    old.groups.remove(ETCD);
    Workspace workspace = RecordedCluster.workspace();
    List<Replay> replays = old.replay(workspace);
    replays.add(new Replay(workspace, oldId, "etcd", GroupKind.GROUP_KIND_MVCC));

    assertThat(keysOf(RecordedCluster.restore(replays, workspace, 1, at(LATER)).group(META)))
        .filteredOn(key -> key.getKey().toStringUtf8().equals(StateKeys.ACCESS))
        .flatMap(key -> AccessTable.parseFrom(key.getValue()).getRoles(0).getKeyspaceGrantsList())
        .containsExactly(KeyspaceGrant.newBuilder().setGroup(ETCD).setKeys(jobs).build());
  }

  @Test
  void theRecordOfBackupsKeepsOnlyTheAncestors() throws IOException {
    RecordedCluster old = RecordedCluster.of(1);
    BackupRecord record =
        BackupRecord.newBuilder()
            .setGeneration(7)
            .addAncestors(6)
            .putTargets("/backups", TargetRecord.getDefaultInstance())
            .build();
    put(old.group(META), BackupRecords.KEY, record.toByteString());

    assertThat(keysOf(old.restore(1, at(LATER)).group(META)))
        .filteredOn(key -> key.getKey().toStringUtf8().equals(BackupRecords.KEY))
        .map(key -> BackupRecord.parseFrom(key.getValue()))
        .containsExactly(BackupRecord.newBuilder().addAncestors(7).addAncestors(6).build());
  }

  @Test
  void aKeyspaceWithoutAPlaceOrAGroupThatIsAbsentIsRefused() throws IOException {
    Workspace workspace = RecordedCluster.workspace();
    List<Replay> old = RecordedCluster.of(2).replay(workspace);
    assertThatThrownBy(
            () -> RecordedCluster.restore(old.subList(1, old.size()), workspace, 2, at(LATER)))
        .isInstanceOf(RestoreRefusedException.class)
        .hasMessageContaining("no group has the keys of");
    old.add(new Replay(workspace, 7, "jobs", GroupKind.GROUP_KIND_MVCC));
    assertThatThrownBy(() -> RecordedCluster.restore(old, workspace, 2, at(LATER)))
        .isInstanceOf(RestoreRefusedException.class)
        .hasMessageContaining("the keyspace jobs");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, ETCD})
  void anUnknownCommandFailsTheReplayOnlyIfANodeProposedIt(int id) throws IOException {
    RecordedGroup group = RecordedCluster.of(1).group(id);
    Replay replay = group.replay(RecordedCluster.workspace(), 1);
    List<byte[]> unknown = List.of(new byte[] {(byte) 0xc0, 0x0c, 1}); // field 200
    replay.apply(List.of(new CommittedEntry(2, 1, START_MILLIS + 1, true, unknown)));
    assertThatThrownBy(() -> replay.requireHash(group.machine.stateHash()))
        .isInstanceOf(ReplayException.class)
        .hasMessageContaining("at index 2, but its replica had");
    assertThatThrownBy(
            () -> replay.apply(List.of(new CommittedEntry(3, 1, START_MILLIS, false, unknown))))
        .isInstanceOf(ReplayException.class)
        .hasMessageContaining("entries 3 to 3 of " + group.layout.getName());
  }
}
