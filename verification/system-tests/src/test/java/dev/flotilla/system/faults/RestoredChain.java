package dev.flotilla.system.faults;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.restore.Rebuild;
import dev.flotilla.backup.restore.RestoredCluster;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.launcher.archive.WorkDirectory;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.layout.FileLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;

/**
 * The writes of a {@link ChainWriter} that a cut contains after it is replayed and rebuilt into one
 * group.
 *
 * @param clockSpreadMillis the largest difference between the clocks of the backed-up groups
 */
record RestoredChain(BitSet numbers, long clockSpreadMillis) {
  private static final String ONE_GROUP =
      """
      cluster: restored
      groups:
        - {name: g1, nodes: [n1]}
        - {name: etcd, id: 1001, kind: mvcc, nodes: [n1]}
        - {name: jobs, id: 1003, kind: mvcc, nodes: [n1]}
      nodes:
        - {name: n1, grpc: "127.0.0.1:7001", http: "127.0.0.1:8081"}
      balancer: {http: "127.0.0.1:8080"}
      """;

  /**
   * Restores the cut and looks up the numbers from 1 to {@code sent}, the highest one ever sent.
   */
  static RestoredChain at(long label, RestorePoint point, Archive archive, Path folder, int sent)
      throws IOException {
    ClusterState founded =
        FileLayout.initialState(
                ClusterYaml.parse("restored.yaml", ONE_GROUP, folder, Overrides.none()))
            .state();
    Rebuild.Options options = new Rebuild.Options(1_000 * label, label, 0, false, 1);
    try (WorkDirectory work = new WorkDirectory(folder);
        ReplayedGroups old =
            ReplayedGroups.of(archive, point, work.workspace(), ProgressMeter.silent())) {
      LongSummaryStatistics clocks =
          old.all().stream()
              .map(Replay::machine)
              .mapToLong(StateMachine::clockMillis)
              .filter(millis -> millis > 0)
              .summaryStatistics();
      try (RestoredCluster built =
          Rebuild.of(old.all(), founded, options, work.workspace(), ProgressMeter.silent())) {
        return new RestoredChain(numbers(built, sent), clocks.getMax() - clocks.getMin());
      }
    }
  }

  private static BitSet numbers(RestoredCluster built, int sent) throws IOException {
    StateMachine sharded =
        new KvStateMachine(group(built, "g1").engine(), KvOptions.unassigned(), 0);
    Map<String, StateMachine> keyspaces = new HashMap<>();
    for (String name : List.of("etcd", "jobs")) {
      keyspaces.put(name, new MvccStateMachine(group(built, name).engine(), MvccSettings.DEFAULT));
    }
    BitSet numbers = new BitSet();
    for (int number = 1; number <= sent; number++) {
      ByteString key = ByteString.copyFromUtf8(ChainWriter.key(number));
      Optional<StateMachine> keyspace = ChainWriter.keyspaceOf(number).map(keyspaces::get);
      ByteString value = keyspace.isPresent() ? range(keyspace.get(), key) : get(sharded, key);
      numbers.set(number, value.toStringUtf8().equals("" + number));
    }
    return numbers;
  }

  private static RestoredCluster.Group group(RestoredCluster built, String name) {
    return built.groups().stream()
        .filter(group -> group.layout().getName().equals(name))
        .findAny()
        .orElseThrow();
  }

  private static ByteString get(StateMachine machine, ByteString key) throws IOException {
    Query query =
        Query.newBuilder().setGet(Get.newBuilder().setKey(key).setMaxValueBytes(16)).build();
    return QueryResult.parseFrom(machine.query(query.toByteArray(), 0)).getValue();
  }

  private static ByteString range(StateMachine machine, ByteString key) throws IOException {
    byte[] query =
        dev.flotilla.proto.mvcc.v1.Query.newBuilder()
            .setRange(RangeRequest.newBuilder().setKey(key))
            .build()
            .toByteArray();
    var found =
        dev.flotilla.proto.mvcc.v1.QueryResult.parseFrom(machine.query(query, 0))
            .getRange()
            .getResponse();
    return found.getKvsCount() == 0 ? ByteString.EMPTY : found.getKvs(0).getValue();
  }

  /** Returns the largest n such that all numbers from 1 to n are present. */
  int prefix() {
    return numbers.nextClearBit(1) - 1;
  }
}
