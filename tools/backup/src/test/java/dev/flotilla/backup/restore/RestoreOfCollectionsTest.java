package dev.flotilla.backup.restore;

import static dev.flotilla.backup.restore.RecordedCluster.START_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.proto.kv.v1.ValueType;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A set is written, spliced, and replaced by one with a single part. */
final class RestoreOfCollectionsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("set");

  private final RecordedCluster cluster = RecordedCluster.of(1);
  private final RecordedGroup group = cluster.group(1);

  RestoreOfCollectionsTest() throws IOException {}

  /** A restore into one group keeps the files, whereas a restore into two groups rebuilds them. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aRestoreGivesTheCollectionsPartsAsOfTheRestorePoint(int groups) throws IOException {
    Put.Builder create = put();
    for (int i = 0; i < 300; i++) {
      create.addEditsBuilder().setNumber(i).setContent(ByteString.copyFromUtf8("a"));
    }
    Put.Builder splice = put().setKeepParts(true);
    splice.addEditsBuilder().addSplicesBuilder().setInsert(ByteString.copyFromUtf8("b"));
    Put.Builder replace = put();
    replace.addEditsBuilder().setContent(ByteString.copyFromUtf8("c"));
    int created = commit(create);
    int spliced = commit(splice);
    int replaced = commit(replace);

    assertThat(partsIn(restore(created, groups))).containsExactly("a", "a");
    assertThat(partsIn(restore(spliced, groups))).containsExactly("ba", "a");
    RecordedGroup last = restore(replaced, groups);
    assertThat(partsIn(last)).containsExactly("c", "");
    // The restored group's first entry has swept 256 of the old parts.
    assertThat(last.machine.size().bytes()).isEqualTo(KEY.size() + 1 + 300 - 256);
    last.execute(Command.newBuilder().setTick(Tick.newBuilder()), CommandResult.parser());
    assertThat(last.machine.size().bytes()).isEqualTo(KEY.size() + 1);
  }

  @Test
  void flushedSetsThatAwaitTheSweepPassTheAuditAndAreNotRestored() throws IOException {
    for (int i = 0; i < 100; i++) {
      commit(put().setKey(ByteString.copyFromUtf8("redis/0/" + i)));
    }
    commit(put());
    Attempt attempt = Attempt.newBuilder().setBallot(2).setRandom(1).build();
    Command.Builder step = Command.newBuilder();
    step.getPrepareFlushBuilder().setAttempt(attempt).setDatabases(1);
    CommandResult locked = group.execute(step, CommandResult.parser());
    step.getResolveBuilder().setAttempt(attempt).addLocks(locked.getLocks(0));
    group.execute(step, CommandResult.parser());

    assertThat(group.machine.size().keys()).isEqualTo(1);
    assertThat(restore(group.log.size(), 1).machine.size().keys()).isEqualTo(1);
  }

  private static Put.Builder put() {
    return Put.newBuilder().setKey(KEY).setType(ValueType.VALUE_TYPE_SET);
  }

  /** Commits the put and returns the new length of the log. */
  private int commit(Put.Builder put) {
    Command.Builder command = Command.newBuilder();
    command.getCommitBuilder().getPartBuilder().addOpsBuilder().setPut(put);
    group.execute(command, CommandResult.parser());
    return group.log.size();
  }

  private RecordedGroup restore(int entries, int groups) throws IOException {
    Workspace workspace = RecordedCluster.workspace();
    Replay replay = group.replay(workspace, entries);
    replay.auditRecords();
    return RecordedCluster.restore(
            List.of(replay), workspace, groups, RecordedCluster.at(START_MILLIS + 1))
        .ownerOf(KEY.toStringUtf8());
  }

  private static List<String> partsIn(RecordedGroup owner) {
    Query.Builder query = Query.newBuilder();
    Read.Builder read = Read.newBuilder().setKey(KEY).setAnyType(true).addParts(0).addParts(299);
    query.getSnapshotBuilder().getPartBuilder().addOpsBuilder().setRead(read);
    CommandResult result = owner.query(query, QueryResult.parser()).getEvaluated().getResults(0);
    assertThat(result.getType()).isEqualTo(ValueType.VALUE_TYPE_SET);
    return result.getPartsList().stream().map(part -> part.getContent().toStringUtf8()).toList();
  }
}
