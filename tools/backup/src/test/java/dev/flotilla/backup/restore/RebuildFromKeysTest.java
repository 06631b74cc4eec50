package dev.flotilla.backup.restore;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.flotilla.backup.restore.RecordedCluster.START_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.KvBulkLoad;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.ValueType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@link RecordedCluster#start} audits the hashes, counters, indexes and owners of parts. */
final class RebuildFromKeysTest {
  private final List<ByteString> duplicates = new ArrayList<>();

  private RecordedCluster load(Rebuild.Loader keys) throws IOException {
    ClusterState founded = RecordedCluster.genesis(3).state();
    Workspace workspace = RecordedCluster.workspace();
    Rebuild.Options options = RecordedCluster.at(START_MILLIS);
    return RecordedCluster.start(
        Rebuild.ofKeys(keys, duplicates::add, founded, options, workspace, ProgressMeter.silent()),
        founded,
        workspace,
        options);
  }

  @Test
  void keysReachTheirGroupsAndExpireThere() throws IOException {
    RecordedCluster cluster =
        load(load -> {
          for (int i = 0; i < 100; i++) {
            load.begin(copyFromUtf8("redis/" + i % 3 + "/" + i))
                .finish(
                    ValueType.VALUE_TYPE_STRING,
                    copyFromUtf8("v".repeat(i * 400)),
                    i < 40 ? START_MILLIS + 10 : 0);
          }
        });
    assertThat(duplicates).isEmpty();
    assertThat(cluster.content()).hasSize(100);
    long loaded = cluster.content().firstEntry().getValue().getRevision();
    cluster.groups.values().forEach(group -> group.millis += 10);
    assertThat(cluster.content()).hasSize(60);
    assertThat(cluster.put("redis/0/0", "new")).isGreaterThan(loaded);
  }

  @Test
  void replacedAndUnfinishedKeysLeaveNoParts() throws IOException {
    ByteString name = copyFromUtf8("redis/0/set");
    RecordedCluster cluster =
        load(load -> {
          for (int version = 0; version < 3; version++) {
            KvBulkLoad.NewKey key = load.begin(name);
            key.addPart(version, copyFromUtf8("part " + version));
            if (version < 2) {
              key.finish(ValueType.VALUE_TYPE_SET, ByteString.EMPTY, 0);
            }
          }
        });
    Query.Builder query = Query.newBuilder();
    query
        .getSnapshotBuilder()
        .getPartBuilder()
        .addOpsBuilder()
        .getReadBuilder()
        .setKey(name)
        .setAnyType(true)
        .addAllParts(List.of(0L, 1L, 2L));
    QueryResult read = cluster.ownerOf(name.toStringUtf8()).query(query, QueryResult.parser());
    assertThat(read.getEvaluated().getResults(0).getPartsList())
        .map(part -> part.getContent().toStringUtf8())
        .containsExactly("", "part 1", "");
    assertThat(duplicates).containsExactly(name);
  }
}
