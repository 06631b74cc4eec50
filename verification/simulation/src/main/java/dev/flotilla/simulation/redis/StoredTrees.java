package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.GroupConsumers;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.tree.PendingEntries;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.TreeCopy;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads Redis keys directly from the groups' state machines, which must have no locks. A collection
 * is a B+tree whose pages are stored as parts (numbered sub-records of the key), and a page
 * reference includes a stamp that identifies the page's version. Checks that each key stores
 * exactly the parts that are reachable from its root.
 */
final class StoredTrees implements KeyView {
  /** An upper bound for the part numbers of the simulation's collections. */
  private static final int MAX_PART_NUMBER = 200;

  private final Collection<StateMachine> groups;
  private final int database;
  private final String where;
  private final Map<ByteString, CommandResult> resultsByKey = new HashMap<>();

  /** The reachable parts of the key being checked, collected by a dry-run copy of its tree. */
  private final Set<Long> reachable = new TreeSet<>();

  StoredTrees(Collection<StateMachine> groups, int database, String where) {
    this.database = database;
    this.groups = groups;
    this.where = where;
  }

  /** Checks that the key has no missing or orphaned parts, and returns the number of its parts. */
  int checkParts(String name) {
    ByteString key = ByteString.copyFromUtf8(name);
    reachable.clear();
    TreeCopy.copy(this, key, this, key);
    Set<Long> stored = new TreeSet<>();
    read(key).getPartsList().stream()
        .filter(StoredPart::hasContent)
        .forEach(part -> stored.add(part.getNumber()));
    if (!stored.equals(reachable)) {
      throw new Violation(
          "no part outlives its key",
          "%s: %s has the parts %s, but uses %s".formatted(where, name, stored, reachable));
    }
    return stored.size();
  }

  /**
   * Returns the key's contents as strings, for comparison with {@link RedisModel}, the simulator's
   * reference model of Redis.
   */
  List<String> elements(String name) {
    ByteString key = ByteString.copyFromUtf8(name);
    Item item = get(key);
    if (item == null) {
      return List.of();
    }
    return switch (item.type()) {
      case LIST ->
          TreeList.open(this, key).range(0, Long.MAX_VALUE).stream().map(RedisText::of).toList();
      case HASH ->
          TreeHash.open(this, key).range(0, Long.MAX_VALUE).stream()
              .map(field -> field.name().toStringUtf8() + "=" + RedisText.of(field.value()))
              .sorted()
              .toList();
      case SET -> TreeMembers.open(this, key).all().stream().map(RedisText::of).sorted().toList();
      case ZSET ->
          TreeZSet.open(this, key).range(0, Long.MAX_VALUE).stream()
              .map(scored -> RedisText.of(scored.member()))
              .toList();
      case STREAM -> fieldsOf(TreeStream.open(this, key), name);
      default -> List.of(RedisText.of(Objects.requireNonNull(StoredString.get(this, key))));
    };
  }

  /**
   * Copies a stream into the reference model, which stores it as a hash, and returns that hash's
   * fields.
   */
  private List<String> fieldsOf(TreeStream stream, String name) {
    StreamModel copy = new StreamModel(new RedisModel(), name);
    copy.setAdded(StreamHeader.decode(stream.header()).entriesAdded());
    for (TreeStream.Item entry : stream.all()) {
      copy.putEntry(entry.id().sequence(), RedisText.of(entry.fields().getLast()));
    }
    for (StreamGroups.Group group : stream.groups().all()) {
      String groupName = group.name().toStringUtf8();
      // The sequence number from which the consumer group reads next.
      copy.setNext(groupName, group.lastId().millis() == 0 ? 0 : group.lastId().sequence() + 1);
      PendingEntries pending = stream.groups().pending(group);
      long owned = 0;
      for (GroupConsumers.Consumer consumer : stream.groups().consumers(group).all()) {
        for (var entry :
            pending.between(TreeStream.Id.MIN, TreeStream.Id.MAX, Long.MAX_VALUE, consumer)) {
          copy.putPending(groupName, entry.id().sequence(), RedisText.of(consumer.name()));
          owned++;
        }
      }
      if (owned != pending.count()) {
        throw new Violation("a pending entry has one owner", where + ": " + name);
      }
    }
    return copy.model().elements(name);
  }

  private CommandResult read(ByteString key) {
    return resultsByKey.computeIfAbsent(key, this::queryOwningGroup);
  }

  private CommandResult queryOwningGroup(ByteString key) {
    Read.Builder op = Read.newBuilder().setKey(RedisKeys.of(database, key)).setAnyType(true);
    for (int number = 1; number <= MAX_PART_NUMBER; number++) {
      op.addParts(number);
    }
    // The protobuf Part is a transaction's operations in one group, not a sub-record. A loose
    // snapshot is atomic only within one group. queryOwn runs a query with a node's privileges
    // instead of a client's.
    Part.Builder subtransaction = Part.newBuilder().addOps(Command.newBuilder().setRead(op));
    Query query =
        Query.newBuilder()
            .setSnapshot(Snapshot.newBuilder().setPart(subtransaction).setLoose(true))
            .build();
    for (StateMachine group : groups) {
      QueryResult response =
          Protobufs.parse(QueryResult.parser(), group.queryOwn(query.toByteArray(), 0));
      if (response.getStatus() == Status.STATUS_OK) {
        return response.getEvaluated().getResults(0);
      }
    }
    throw new Violation("every key can be read", where + ": " + key.toStringUtf8());
  }

  @Override
  public @Nullable Item get(ByteString key) {
    CommandResult result = read(key);
    return result.getStatus() == Status.STATUS_OK
        ? new Item(KeyType.of(result.getType()), result.getValue(), 0)
        : null;
  }

  @Override
  public ByteString part(ByteString key, long number) {
    return read(key).getParts((int) number - 1).getContent();
  }

  @Override
  public ByteString part(ByteString key, long number, long stamp) {
    ByteString part = part(key, number);
    if (!PageCache.hasStamp(part, stamp)) {
      throw new Violation(
          "no page is lost",
          "%s: part %d of %s is %s"
              .formatted(where, number, key.toStringUtf8(), part.isEmpty() ? "absent" : "another"));
    }
    return part;
  }

  @Override
  public void prefetchPart(ByteString key, long number) {}

  @Override
  public void prefetchPart(ByteString key, long number, long stamp) {}

  @Override
  public void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis) {}

  @Override
  public void putPart(ByteString key, long number, ByteString before, ByteString after) {
    reachable.add(number);
  }

  @Override
  public void update(ByteString key, KeyType type, ByteString value) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void expire(ByteString key, long expiresAtMillis) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean delete(ByteString key) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void deletePart(ByteString key, long number) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long newStamp() {
    throw new UnsupportedOperationException();
  }

  @Override
  public long now() {
    throw new UnsupportedOperationException();
  }
}
