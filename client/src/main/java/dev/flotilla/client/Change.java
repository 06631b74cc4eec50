package dev.flotilla.client;

/** A put or delete of a key. */
public sealed interface Change {
  String key();

  /**
   * The revision of the change. All changes of one transaction in a {@link Keyspace}, or of one
   * expired lease, share it. In a {@link ShardedWatch}, an expiry carries the revision of the value
   * that expired.
   */
  long revision();

  record Put(KeyspaceEntry entry) implements Change {
    @Override
    public String key() {
      return entry.key();
    }

    @Override
    public long revision() {
      return entry.revision();
    }
  }

  record Deleted(String key, long revision) implements Change {}
}
