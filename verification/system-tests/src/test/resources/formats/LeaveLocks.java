import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.common.slot.Slots;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A coordinator that dies in the middle of two transactions. The first is undecided: it would
 * destroy a list. The second has committed: it copies that list, and its lock is not resolved yet.
 * The nodes end both after two seconds.
 *
 * <p>Arguments: the cluster file, the key of the list, and a new key for each transaction. From
 * level 8 on, the number of a Redis database may follow, for an undecided flush.
 */
final class LeaveLocks {
  private static final long PATIENCE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MOST_PARTS = 100;

  private final Layout layout;
  private final GroupCalls calls;

  private LeaveLocks(Layout layout) {
    this.layout = layout;
    calls = new RouterGroupCalls(new MetaConnection(layout, new Network(1)).router());
  }

  public static void main(String[] arguments) throws IOException {
    Layout layout =
        CurrentLayout.lastKnown(ClusterYaml.read(Path.of(arguments[0]), Overrides.none())).layout();
    OptionalInt flushed = Stream.of(arguments).skip(4).mapToInt(Integer::parseInt).findFirst();
    new LeaveLocks(layout)
        .run(bytes(arguments[1]), bytes(arguments[2]), bytes(arguments[3]), flushed);
    Runtime.getRuntime().halt(0);
  }

  private void run(ByteString list, ByteString dropped, ByteString copy, OptionalInt flushed)
      throws IOException {
    ByteString anchor =
        Stream.iterate(1, number -> number + 1)
            .map(number -> bytes("anchor-txn-" + number))
            .filter(key -> groupOf(key) != groupOf(list))
            .findFirst()
            .orElseThrow();
    read(anchor); // connects before the two seconds begin
    CommandResult found = read(list);
    List<StoredPart> pages = found.getPartsList().stream().filter(StoredPart::hasContent).toList();
    if (pages.size() < 3) {
      throw new IllegalStateException("the list has only " + pages.size() + " pages");
    }
    Put.Builder destroy = rootOf(found, list).setKeepParts(true);
    Put.Builder duplicate = rootOf(found, copy);
    for (StoredPart page : pages) {
      destroy.addEditsBuilder().setNumber(page.getNumber()).setDelete(true);
      duplicate.addEditsBuilder().setNumber(page.getNumber()).setContent(page.getContent());
    }

    long ballot = System.currentTimeMillis();
    if (flushed.isPresent()) {
      prepareFlush(attempt(ballot - 1, anchor), list, flushed.getAsInt());
    }
    prepare(attempt(ballot, anchor), destroy, text(dropped));
    Attempt second = attempt(ballot + 1, anchor);
    Command.Builder commit = Command.newBuilder().setClientIdLow(ballot).setSeq(1);
    commit
        .getCommitBuilder()
        .setAttempt(second)
        .setKeep(Keep.KEEP_OUTCOME)
        .setPart(part(text(anchor)))
        .addAllLocks(prepare(second, duplicate).getLocksList());
    send(anchor, commit);
  }

  private CommandResult read(ByteString key) throws IOException {
    Query.Builder query = Query.newBuilder();
    query
        .getSnapshotBuilder()
        .getPartBuilder()
        .addOpsBuilder()
        .getReadBuilder()
        .setKey(key)
        .setAnyType(true)
        .addAllParts(LongStream.range(0, MOST_PARTS).boxed().toList());
    return QueryResult.parseFrom(
            calls.query(groupOf(key), query.build().toByteString(), PATIENCE_NANOS).join())
        .getEvaluated()
        .getResults(0);
  }

  private CommandResult prepare(Attempt attempt, Put.Builder... writes) throws IOException {
    Command.Builder step = Command.newBuilder();
    step.getPrepareBuilder().setAttempt(attempt).setKeep(Keep.KEEP_OUTCOME).setPart(part(writes));
    return send(writes[0].getKey(), step);
  }

  /** The step is built from text, because this file must also compile with earlier releases. */
  private void prepareFlush(Attempt attempt, ByteString keyOfGroup, int database)
      throws IOException {
    int slot = layout.slots().ranges(groupOf(keyOfGroup)).getFirst().from();
    Command.Builder step = Command.newBuilder();
    TextFormat.merge(
        "prepare_flush { attempt { %s } databases: %d slot: %d }"
            .formatted(TextFormat.printer().printToString(attempt), 1 << database, slot),
        step);
    send(keyOfGroup, step);
  }

  private CommandResult send(ByteString key, Command.Builder step) throws IOException {
    CommandResult result =
        CommandResult.parseFrom(
            calls.command(groupOf(key), step.build().toByteString(), PATIENCE_NANOS).join());
    if (result.getStatus() != Status.STATUS_OK) {
      throw new IllegalStateException(step.getOpCase() + " has failed: " + result);
    }
    return result;
  }

  private int groupOf(ByteString key) {
    return layout.slots().groupOf(Slots.of(key.toByteArray()));
  }

  private static Attempt attempt(long ballot, ByteString anchor) {
    return Attempt.newBuilder()
        .setBallot(ballot)
        .setAnchorSlot(Slots.of(anchor.toByteArray()))
        .build();
  }

  private static Part.Builder part(Put.Builder... writes) {
    Part.Builder part = Part.newBuilder();
    Stream.of(writes).forEach(write -> part.addOpsBuilder().setPut(write));
    return part;
  }

  private static Put.Builder rootOf(CommandResult collection, ByteString key) {
    return Put.newBuilder()
        .setKey(key)
        .setType(collection.getType())
        .setValue(collection.getValue())
        .setExpiresAtMillis(collection.getExpiresAtMillis());
  }

  private static Put.Builder text(ByteString key) {
    return Put.newBuilder().setKey(key).setValue(bytes("written"));
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
