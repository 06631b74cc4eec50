package dev.flotilla.bench.moves;

import java.io.IOException;

/** A running cluster that can gain one group and lose it again. */
interface GrowingCluster {

  /** For one thread. It follows slots that move, as the system's clients do. */
  interface Client extends AutoCloseable {
    void set(String key, String value) throws IOException;

    /** Empty when the key is absent. */
    String get(String key) throws IOException;

    @Override
    void close() throws IOException;
  }

  Client connect();

  /** Returns when the new group has its slots. */
  void grow() throws IOException, InterruptedException;

  /** Returns when the new group has given its slots back. */
  void shrink() throws IOException, InterruptedException;
}
