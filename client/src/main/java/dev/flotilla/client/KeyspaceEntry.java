package dev.flotilla.client;

import dev.flotilla.proto.mvcc.v1.KeyValue;

/**
 * A key of a {@link Keyspace} and its value, as of one revision.
 *
 * {@snippet :
 * for (KeyspaceEntry entry : client.keyspace().list("config/")) {
 *   System.out.println(entry.key() + " = " + entry.text());
 * }
 * }
 */
public final class KeyspaceEntry {
  private final KeyValue kv;

  KeyspaceEntry(KeyValue kv) {
    this.kv = kv;
  }

  /**
   * The key as UTF-8 text.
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
   * The value as UTF-8 text.
   *
   * {@snippet :
   * String limit = client.keyspace().get("config/limit").orElseThrow().text();
   * }
   */
  public String text() {
    return kv.getValue().toStringUtf8();
  }

  /**
   * A copy of the value's bytes.
   *
   * {@snippet :
   * byte[] limit = client.keyspace().get("config/limit").orElseThrow().bytes();
   * }
   */
  public byte[] bytes() {
    return kv.getValue().toByteArray();
  }

  /**
   * The keyspace's revision when the value was written.
   *
   * {@snippet :
   * long modified = client.keyspace().get("config/limit").orElseThrow().revision();
   * }
   */
  public long revision() {
    return kv.getModRevision();
  }

  /**
   * The keyspace's revision when the key was created, or created again after a delete.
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
