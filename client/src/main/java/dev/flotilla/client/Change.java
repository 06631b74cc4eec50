package dev.flotilla.client;

/**
 * A put or delete of a key, as reported by a watch.
 *
 * {@snippet :
 * for (Change change : client.keyspace().watch("config/").next(Duration.ofSeconds(10))) {
 *   switch (change) {
 *     case Change.Put put -> System.out.println(put.key() + " = " + put.entry().text());
 *     case Change.Deleted deleted -> System.out.println(deleted.key() + " was deleted");
 *   }
 * }
 * }
 */
public sealed interface Change {
  /**
   * The key as UTF-8 text.
   *
   * {@snippet :
   * for (Change change : client.keyspace().watch("config/").next(Duration.ofSeconds(10))) {
   *   System.out.println(change.key());
   * }
   * }
   */
  String key();

  /**
   * The revision of the change. In a {@link Keyspace} (an etcd-style set of keys in one Raft
   * group), all changes of one transaction, or of one expired lease, have the same revision. In a
   * {@link ShardedWatch} (a watch on the ordinary keys, which are spread over the groups), an
   * expiry carries the revision of the value that expired.
   *
   * {@snippet :
   * for (Change change : client.keyspace().watch("config/").next(Duration.ofSeconds(10))) {
   *   System.out.println(change.key() + " changed at revision " + change.revision());
   * }
   * }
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

  /**
   * The removal of a key.
   *
   * @param expired whether a sharded key has reached the end of its time to live
   */
  record Deleted(String key, long revision, boolean expired) implements Change {
    /** Creates the change for a key that has not expired. */
    public Deleted(String key, long revision) {
      this(key, revision, /* expired= */ false);
    }
  }
}
