package dev.flotilla.bench.moves;

import java.io.IOException;

/**
 * A running cluster in the resharding benchmark, to which one group can be added and from which it
 * can be removed again.
 */
interface GrowingCluster {

  /** A single-threaded client that follows migrated slots, as the system's real clients do. */
  interface Client extends AutoCloseable {
    void set(String key, String value) throws IOException;

    /** Returns the key's value, or an empty string if the key is absent. */
    String get(String key) throws IOException;

    @Override
    void close() throws IOException;
  }

  Client connect();

  /** Adds a group, and waits until its slots have been migrated to it. */
  void grow() throws IOException, InterruptedException;

  /** Migrates the added group's slots back, and waits until that is complete. */
  void shrink() throws IOException, InterruptedException;
}
