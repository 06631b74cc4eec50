package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.KeyValue;

/**
 * A key and its value, as of one revision. An entry comes either from a {@link Keyspace} (an
 * etcd-compatible MVCC store in a single Raft group), or from a {@link ShardedWatch}, which reports
 * changes to the cluster's other keys. These are sharded across the groups, and include those
 * written through the Redis API.
 *
 * {@snippet :
 * for (KeyspaceEntry entry : client.keyspace().list("config/")) {
 *   System.out.println(entry.key() + " = " + entry.text());
 * }
 * }
 */
public final class KeyspaceEntry {
  private final KeyValue kv;
  private final ValueType type;

  KeyspaceEntry(KeyValue kv) {
    this(kv, ValueType.VALUE_TYPE_STRING);
  }

  KeyspaceEntry(KeyValue kv, ValueType type) {
    this.kv = kv;
    this.type = type;
  }

  /**
   * Returns the key as UTF-8 text.
   *
   * {@snippet :
   * List<KeyspaceEntry> entries = client.keyspace().list("config/");
   * List<String> keys = entries.stream().map(KeyspaceEntry::key).toList();
   * }
   */
  public String key() {
    return kv.getKey().toStringUtf8();
  }

  /**
   * Returns {@code string} or the name of a Redis collection type, like {@link StoredKey#type}.
   * Only the entries of a {@link ShardedWatch} can be collections.
   *
   * {@snippet :
   * for (Change change : client.watch("redis/").next(Duration.ofSeconds(10))) {
   *   if (change instanceof Change.Put put && put.entry().type().equals("string")) {
   *     System.out.println(put.entry().text());
   *   }
   * }
   * }
   */
  public String type() {
    return ValueTypes.name(type);
  }

  private ByteString value() {
    if (type != ValueType.VALUE_TYPE_STRING) {
      throw new NotAppliedException(Outcome.Reason.INVALID, ValueTypes.wrongTypeMessage(type));
    }
    return kv.getValue();
  }

  /**
   * Returns the value as UTF-8 text.
   *
   * {@snippet :
   * String limit = client.keyspace().get("config/limit").orElseThrow().text();
   * }
   *
   * @throws NotAppliedException unless the {@link #type} is {@code string}
   */
  public String text() {
    return value().toStringUtf8();
  }

  /**
   * Returns a copy of the value's bytes.
   *
   * {@snippet :
   * byte[] limit = client.keyspace().get("config/limit").orElseThrow().bytes();
   * }
   *
   * @throws NotAppliedException unless the {@link #type} is {@code string}
   */
  public byte[] bytes() {
    return value().toByteArray();
  }

  /**
   * Returns the revision at which the value was written.
   *
   * {@snippet :
   * long modified = client.keyspace().get("config/limit").orElseThrow().revision();
   * }
   */
  public long revision() {
    return kv.getModRevision();
  }

  /**
   * Returns the keyspace's revision when the key was created, or created again after a delete.
   * Returns 0 for an entry of a {@link ShardedWatch}.
   *
   * {@snippet :
   * long created = client.keyspace().get("config/limit").orElseThrow().createRevision();
   * }
   */
  public long createRevision() {
    return kv.getCreateRevision();
  }

  @Override
  public String toString() {
    return key() + " at revision " + revision();
  }
}
