package dev.flotilla.backup.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.StateAudit;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The groups of a cluster without nodes: g1 and up, etcd and meta. */
final class RecordedCluster {
  static final long START_MILLIS = 1_800_000_000_000L;
  static final int ETCD = 1_001;
  static final int META = 1_002;

  final ClusterState founded;
  final SortedMap<Integer, RecordedGroup> groups = new TreeMap<>();

  private RecordedCluster(ClusterState founded) {
    this.founded = founded;
  }

  /** Returns the initial state of a two-node cluster in which both nodes host all groups. */
  static InitialClusterState genesis(int kvGroups) {
    List<GroupView.Member> members =
        List.of(new GroupView.Member(1, "a:1"), new GroupView.Member(2, "b:1"));
    List<RingGroup> ring =
        IntStream.rangeClosed(1, kvGroups).mapToObj(id -> new RingGroup(id, "g" + id, 1)).toList();
    List<GroupView> views = new ArrayList<>();
    ring.forEach(
        group -> views.add(new GroupView(group.id(), group.name(), GroupKind.KV, members)));
    views.add(new GroupView(ETCD, "etcd", GroupKind.MVCC, members));
    views.add(new GroupView(META, GroupView.META, GroupKind.MVCC, members));
    return new InitialClusterState(
        new Layout("shop", Ring.table(ring, 1), views),
        ring,
        KvSettings.DEFAULT.toProto(),
        members.stream()
            .map(member -> NodeSpec.newBuilder().setId(member.node()).build())
            .toList());
  }

  static RecordedCluster of(int kvGroups) throws IOException {
    InitialClusterState genesis = genesis(kvGroups);
    RecordedCluster cluster = new RecordedCluster(genesis.state());
    Workspace workspace = workspace();
    for (GroupLayout group : cluster.founded.groups().values()) {
      int id = group.getId();
      cluster.groups.put(
          id,
          new RecordedGroup(
              group,
              workspace.newEngine("g" + id),
              new KvOptions(1, cluster.founded.slots().ranges(id)),
              START_MILLIS));
    }
    cluster
        .group(META)
        .execute(
            Command.newBuilder().setTxn(genesis.bootstrapTransaction().toProto()),
            CommandResult.parser());
    return cluster;
  }

  static Workspace workspace() {
    return Workspace.inMemory(new SimulatedDisk());
  }

  RecordedGroup group(int id) {
    return Objects.requireNonNull(groups.get(id));
  }

  RecordedGroup ownerOf(String key) {
    return group(founded.slots().groupOf(Slots.of(key.getBytes(UTF_8))));
  }

  long put(String key, String value) {
    return ownerOf(key).put(RecordedGroup.putting(key, value));
  }

  /** The sharded keys with their values, revisions and deadlines. */
  SortedMap<String, KeyInfo> content() {
    SortedMap<String, KeyInfo> content = new TreeMap<>();
    for (RecordedGroup group : groups.headMap(ETCD).values()) {
      for (KeyInfo key : group.keys()) {
        assertThat(content.put(key.getKey().toStringUtf8(), key)).isNull();
      }
    }
    return content;
  }

  /** Replays every group up to its last entry. */
  List<Replay> replay(Workspace workspace) throws IOException {
    List<Replay> replays = new ArrayList<>();
    for (RecordedGroup group : groups.values()) {
      replays.add(group.replay(workspace, group.log.size()));
      replays.getLast().requireHash(group.machine.stateHash());
    }
    return replays;
  }

  static Rebuild.Options at(long nowMillis) {
    return new Rebuild.Options(nowMillis * 1_000, START_MILLIS, 0, false, nowMillis);
  }

  RecordedCluster restore(int kvGroups, Rebuild.Options options) throws IOException {
    Workspace workspace = workspace();
    return restore(replay(workspace), workspace, kvGroups, options);
  }

  /** Restores the groups by installing checkpoints, as nodes do, and audits the result. */
  static RecordedCluster restore(
      List<Replay> old, Workspace workspace, int kvGroups, Rebuild.Options options)
      throws IOException {
    ClusterState founded = genesis(kvGroups).state();
    return start(
        Rebuild.of(old, founded, options, workspace, ProgressMeter.silent()),
        founded,
        workspace,
        options);
  }

  /** Reads the values that an undelete would find. */
  static SortedMap<String, String> undelete(List<Replay> old, Workspace workspace, String prefix)
      throws IOException {
    SortedMap<String, String> values = new TreeMap<>();
    try (BackupKeys keys = new BackupKeys(old, workspace, ProgressMeter.silent())) {
      BackupKeys.Cursor cursor = keys.scan(KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix)));
      for (BackupKeys.Key key = cursor.next(); key != null; key = cursor.next()) {
        assertThat(values.put(key.name().toStringUtf8(), key.record().value().toStringUtf8()))
            .isNull();
      }
    }
    return values;
  }

  static RecordedCluster start(
      RestoredCluster built, ClusterState founded, Workspace workspace, Rebuild.Options options)
      throws IOException {
    RecordedCluster cluster = new RecordedCluster(founded);
    try (built) {
      for (var seed : built.seeds(workspace, "a test")) {
        int id = seed.seed().getGroup();
        var engine = workspace.newEngine("running/" + id);
        engine.install(seed.directory());
        RecordedGroup group =
            new RecordedGroup(
                Objects.requireNonNull(cluster.founded.groups().get(id)),
                engine,
                KvOptions.unassigned(),
                options.nowMicros() / 1_000);
        if (group.machine instanceof KvStateMachine kv) {
          StateAudit audit = kv.audit();
          assertThat(audit.stateHash()).isEqualTo(kv.stateHash());
          assertThat(audit.indexesMatch()).isTrue();
          assertThat(audit.keys()).isEqualTo(kv.size().keys());
          assertThat(audit.keyBytes()).isEqualTo(kv.size().bytes());
        }
        cluster.groups.put(id, group);
      }
    }
    return cluster;
  }
}
