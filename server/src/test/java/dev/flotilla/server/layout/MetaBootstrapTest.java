package dev.flotilla.server.layout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.server.config.LocalLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MetaBootstrapTest {
  private final InitialClusterState genesis =
      FileLayout.initialState(new LocalLayout(8_080, 3, 1).config("c", Path.of("/data")));
  private final ClusterState last = new StateChange(genesis.state()).result(5_000);
  private MvccStateMachine meta;
  private final MetaBootstrap founding =
      new MetaBootstrap(command -> CompletableFuture.completedFuture(apply(command)));

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    meta =
        new MvccStateMachine(
            new InMemoryEngine(new NioDisk(folder), "state"), MvccSettings.DEFAULT);
    apply(meta.wake().orElseThrow().command());
  }

  @AfterEach
  void close() {
    meta.close();
  }

  @Test
  void aRestoredMetaContinuesAboveTheIdsOfEarlierMoves() throws IOException {
    assertThat(founding.restore(last)).isCompletedWithValue(true);
    assertThat(revision()).isGreaterThan(last.revision());
  }

  @Test
  void aMetaThatHasAStateIsLeftAlone() throws IOException {
    assertThat(founding.bootstrap(genesis, Levels.NEWEST)).isCompletedWithValue(true);
    long founded = revision();
    assertThat(founding.restore(last)).isCompletedWithValue(false);
    assertThat(revision()).isEqualTo(founded);
  }

  @Test
  void aNewClusterGetsTheLevelOfItsOldestNode() throws IOException {
    List<NodeStatus> peers =
        Stream.of(Levels.NEWEST, Levels.MINIMUM, Levels.MINIMUM - 1)
            .map(level -> NodeStatus.newBuilder().setNewestLevel(level).build())
            .toList();
    assertThat(founding.bootstrap(genesis, MetaBootstrap.commonLevel(peers)))
        .isCompletedWithValue(true);

    assertThat(ClusterLevel.parseFrom(stored(StateKeys.FEATURE_LEVEL)).getLevel())
        .isEqualTo(Levels.MINIMUM);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void accessControlStaysOnWhenTheUsersAreLost(boolean wasOn) throws IOException {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>(last.rawEntries().entries());
    if (wasOn) {
      entries.put(StateKeys.SECRET_REQUIRED, entries.get(StateKeys.FEATURE_LEVEL));
    }

    assertThat(founding.restore(ClusterState.of(new MetaCopy(5_000, entries)).orElseThrow()))
        .isCompletedWithValue(true);

    assertThat(AccessTable.parseFrom(stored(StateKeys.ACCESS)).getEnabled()).isEqualTo(wasOn);
  }

  private ByteString stored(String key) throws IOException {
    TxnRequest.Builder read = TxnRequest.newBuilder();
    read.addSuccessBuilder().getRequestRangeBuilder().setKey(ByteString.copyFromUtf8(key));
    byte[] result = apply(Command.newBuilder().setTxn(read).build().toByteArray());
    var found = CommandResult.parseFrom(result).getTxn().getResponses(0).getResponseRange();
    return found.getKvsCount() == 0 ? ByteString.EMPTY : found.getKvs(0).getValue();
  }

  private long revision() throws IOException {
    Command empty = Command.newBuilder().setTxn(TxnRequest.getDefaultInstance()).build();
    return CommandResult.parseFrom(apply(empty.toByteArray())).getTxn().getHeader().getRevision();
  }

  private byte[] apply(byte[] command) {
    CommittedEntry entry =
        new CommittedEntry(meta.applied().index() + 1, 1, 1_000_000, List.of(command));
    return meta.apply(List.of(entry)).getFirst().getFirst();
  }
}
