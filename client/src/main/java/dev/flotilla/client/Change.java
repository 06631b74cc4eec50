package dev.flotilla.client;

/**
 * A put or delete of a key.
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
   * The revision of the change. All changes of one transaction in a {@link Keyspace}, or of one
   * expired lease, share it. In a {@link ShardedWatch}, an expiry carries the revision of the value
   * that expired.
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

  record Deleted(String key, long revision) implements Change {}
}
