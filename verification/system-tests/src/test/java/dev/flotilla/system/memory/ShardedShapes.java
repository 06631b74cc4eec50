package dev.flotilla.system.memory;

import static dev.flotilla.system.memory.SmallestNode.KV_GROUPS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Touch;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The largest entries of groups with sharded keys. All keys are in Redis's first database. */
final class ShardedShapes {
  private static final int KEY_BYTES = KvSettings.DEFAULT.maxKeyBytes();

  /** Together these are more than the node's heap. */
  private static final int LARGE_VALUES = 36;

  private static final int LONG_KEYS = 32_000;
  private static final int KEYS_PER_COMMAND = 1_000;

  private final SmallestNode node;
  private final Random random;

  ShardedShapes(SmallestNode node, Random random) {
    this.node = node;
    this.random = random;
  }

  /** A hash tag, whose keys share one slot, and the group that serves them now. */
  private record Place(String tag, int group) {
    ByteString key(int number) {
      return ByteString.copyFromUtf8("redis/0/{" + tag + "}" + number + "/");
    }

    int slot() {
      return Slots.of(key(0));
    }
  }

  private Place placeIn(int group) {
    while (true) {
      Place place = new Place(Long.toHexString(random.nextLong()), group);
      if (get(place, place.key(0)).getStatus() == Status.STATUS_NOT_FOUND) {
        return place;
      }
    }
  }

  private Place anyPlace() {
    return placeIn(KV_GROUPS.get(random.nextInt(KV_GROUPS.size())));
  }

  /** One batch of touches rewrites all values, and many transactions then read them at once. */
  void rewriteAndReturnLargeValues() {
    Place place = anyPlace();
    Batch.Builder touches = Batch.newBuilder().setSessionSlot(place.slot());
    for (int i = 0; i < LARGE_VALUES; i++) {
      execute(place, put(place.key(i), ValueLimits.MAX_BYTES, 0));
      touches
          .addCommandsBuilder()
          .setTouch(Touch.newBuilder().setKey(place.key(i)).setTtlMillis(3_600_000));
    }
    execute(place, Command.newBuilder().setBatch(touches).build());
    assertThat(get(place, place.key(LARGE_VALUES - 1)).getExpiresAtMillis()).isPositive();

    Command read =
        commit(
            place,
            1,
            _ -> Command.newBuilder().setRead(Read.newBuilder().setKey(place.key(0))).build());
    List<CompletableFuture<Reply>> replies =
        IntStream.range(0, 200).mapToObj(_ -> node.send(place.group(), read)).toList();
    replies.forEach(CompletableFuture::join);
    assertThat(execute(place, read).getResults(0).getValue().size())
        .isEqualTo(ValueLimits.MAX_BYTES);
  }

  /** Coordinators prepare the largest values, and never return. */
  void abandonLargeValues() {
    Place place = anyPlace();
    for (int i = 0; i < LARGE_VALUES; i++) {
      ByteString key = place.key(i);
      execute(place, prepare(place, 1, _ -> put(key, ValueLimits.MAX_BYTES, 0)));
    }
  }

  /** Coordinators take as many locks as each group gives them, and never return. */
  void abandonManyLocks() {
    for (int group : KV_GROUPS) {
      int keyBytes = random.nextInt(200, 250);
      for (int locked = 0; locked < TxnLimits.MAX_LOCKED_KEYS; locked += TxnLimits.MAX_OPS) {
        Place place = placeIn(group);
        Command prepare =
            prepare(place, TxnLimits.MAX_OPS, i -> put(padded(place.key(i), keyBytes), 1, 0));
        assertThat(result(place, prepare).getStatus())
            .isIn(Status.STATUS_OK, Status.STATUS_TOO_MANY_LOCKS);
      }
    }
  }

  /** Long keys expire together, and a transaction of short ones then owes the sweep as many. */
  void sweepLongKeys() {
    Place place = anyPlace();
    long atMillis = get(place, place.key(0)).getClockMillis() + 30_000;
    putLongKeys(place, LONG_KEYS, atMillis);
    Command shortKeys =
        commit(place, TxnLimits.MAX_OPS, i -> put(place.key(i), 1, atMillis + 3_600_000));
    node.awaitThat("the expiry", () -> get(place, place.key(0)).getClockMillis() > atMillis);
    execute(place, shortKeys);
  }

  /** Writes long keys and large values to many slots, and returns how many. */
  int spreadKeys() {
    for (int i = 0; i < LARGE_VALUES; i++) {
      Place place = anyPlace();
      execute(place, put(place.key(0), ValueLimits.MAX_BYTES, 0));
      putLongKeys(place, KEYS_PER_COMMAND, 0);
    }
    return LARGE_VALUES * (1 + KEYS_PER_COMMAND);
  }

  private void putLongKeys(Place place, int keys, long expiresAtMillis) {
    for (int done = 0; done < keys; done += KEYS_PER_COMMAND) {
      int first = done;
      IntFunction<Command> put =
          i -> put(padded(place.key(first + i), KEY_BYTES), 1, expiresAtMillis);
      execute(place, commit(place, KEYS_PER_COMMAND, put));
    }
  }

  private ByteString padded(ByteString key, int bytes) {
    return key.concat(bytes(bytes - key.size()));
  }

  private ByteString bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private Command put(ByteString key, int valueBytes, long expiresAtMillis) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(key)
            .setValue(bytes(valueBytes))
            .setExpiresAtMillis(expiresAtMillis);
    return Command.newBuilder().setPut(put).build();
  }

  private Command commit(Place place, int operations, IntFunction<Command> operation) {
    return Command.newBuilder()
        .setCommit(
            Commit.newBuilder()
                .setAttempt(attempt(place))
                .setKeep(Keep.KEEP_OUTCOME)
                .setPart(part(operations, operation)))
        .build();
  }

  private Command prepare(Place place, int operations, IntFunction<Command> operation) {
    return Command.newBuilder()
        .setPrepare(
            Prepare.newBuilder()
                .setAttempt(attempt(place))
                .setKeep(Keep.KEEP_OUTCOME)
                .setPart(part(operations, operation)))
        .build();
  }

  private Attempt.Builder attempt(Place place) {
    return Attempt.newBuilder()
        .setBallot(2)
        .setRandom(random.nextLong())
        .setAnchorSlot(place.slot());
  }

  private static Part.Builder part(int operations, IntFunction<Command> operation) {
    return Part.newBuilder()
        .setLarge(true)
        .addAllOps(IntStream.range(0, operations).mapToObj(operation).toList());
  }

  private CommandResult execute(Place place, Command command) {
    CommandResult result = result(place, command);
    assertThat(result.getStatus()).as(result.getMessage()).isEqualTo(Status.STATUS_OK);
    return result;
  }

  private CommandResult result(Place place, Command command) {
    byte[] result = node.execute(place.group(), command).toByteArray();
    return Objects.requireNonNull(Messages.parse(CommandResult.parser(), result));
  }

  private QueryResult get(Place place, ByteString key) {
    Query query = Query.newBuilder().setGet(Get.newBuilder().setKey(key)).build();
    byte[] result = node.query(place.group(), query).toByteArray();
    return Objects.requireNonNull(Messages.parse(QueryResult.parser(), result));
  }

  /** Waits until each group has applied its log, and its abandoned locks are resolved. */
  void awaitSettled() {
    Query unfinished =
        Query.newBuilder().setUnfinished(ListUnfinished.newBuilder().setLimit(1)).build();
    for (int group : KV_GROUPS) {
      node.awaitThat(
          "the end of all locks",
          () ->
              QueryResult.parseFrom(node.query(group, unfinished)).getUnfinished().getLocksCount()
                  == 0);
    }
  }
}
