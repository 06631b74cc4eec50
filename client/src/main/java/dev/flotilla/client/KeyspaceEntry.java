package dev.flotilla.client;

import dev.flotilla.proto.mvcc.v1.KeyValue;

/** A key of a {@link Keyspace} and its value, as of one revision. */
public final class KeyspaceEntry {
  private final KeyValue kv;

  KeyspaceEntry(KeyValue kv) {
    this.kv = kv;
  }

  /** The key as UTF-8 text. */
  public String key() {
    return kv.getKey().toStringUtf8();
  }

  /** The value as UTF-8 text. */
  public String text() {
    return kv.getValue().toStringUtf8();
  }

  /** A copy of the value's bytes. */
  public byte[] bytes() {
    return kv.getValue().toByteArray();
  }

  /** The keyspace's revision when the value was written. */
  public long revision() {
    return kv.getModRevision();
  }

  /** The keyspace's revision when the key was created, or created again after a delete. */
  public long createRevision() {
    return kv.getCreateRevision();
  }

  @Override
  public String toString() {
    return key() + " at revision " + revision();
  }
}
