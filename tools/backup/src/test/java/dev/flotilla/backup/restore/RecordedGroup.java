package dev.flotilla.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A real state machine that executes one command per entry, and keeps its log. */
final class RecordedGroup {
  final GroupLayout layout;
  final StateMachine machine;
  final List<CommittedEntry> log = new ArrayList<>();
  private final long term;

  /** The timestamp of subsequent entries. */
  long millis;

  RecordedGroup(GroupLayout layout, KvEngine engine, KvOptions options, long millis) {
    this.layout = layout;
    this.millis = millis;
    machine =
        layout.getKind() == GroupKind.GROUP_KIND_MVCC
            ? new MvccStateMachine(engine, MvccSettings.DEFAULT)
            : new KvStateMachine(engine, options);
    term = machine.applied().term() + 1;
    machine.wake().ifPresent(first -> apply(first.command(), false));
  }

  private byte[] apply(byte[] command, boolean fromClient) {
    log.add(
        new CommittedEntry(
            machine.applied().index() + 1, term, millis, fromClient, List.of(command)));
    return machine.apply(List.of(log.getLast())).getFirst().getFirst();
  }

  <T> T execute(MessageLite.Builder command, Parser<T> result) {
    return parse(result, apply(command.build().toByteArray(), true));
  }

  <T> T executeOwn(MessageLite.Builder command, Parser<T> result) {
    return parse(result, apply(command.build().toByteArray(), false));
  }

  <T> T query(MessageLite.Builder query, Parser<T> result) {
    return parse(result, machine.queryOwn(query.build().toByteArray(), millis));
  }

  private static <T> T parse(Parser<T> parser, byte[] bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  static Put.Builder putting(String key, String value) {
    return Put.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
  }

  /** Returns the key's revision. */
  long put(Put.Builder put) {
    CommandResult result = execute(Command.newBuilder().setPut(put), CommandResult.parser());
    assertThat(result.getStatus()).isEqualTo(Status.STATUS_OK);
    return result.getRevision();
  }

  /** The live keys that a group of the kind {@code kv} serves; at most a thousand. */
  List<KeyInfo> keys() {
    Query.Builder query = Query.newBuilder();
    query
        .getListBuilder()
        .setLimit(1_000)
        .setMaxBytes(1 << 20)
        .setMaxValueBytes(1 << 10)
        .setFollowsMoves(true);
    return query(query, QueryResult.parser()).getKeysList();
  }

  /** Replays the first entries of the log. */
  Replay replay(Workspace workspace, int entries) throws IOException {
    Replay replay = new Replay(workspace, layout.getId(), layout.getName(), layout.getKind());
    replay.keepDepartedSlots();
    replay.apply(log.subList(0, entries));
    return replay;
  }
}
