package dev.flotilla.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** What keeps a {@link Lock} alive, in a keyspace or in a sharded key. */
interface LockHandle extends AutoCloseable {
  long fencingToken();

  boolean isHeld();

  Duration timeLeft();

  CompletableFuture<Void> whenLeaseEnds();

  @Override
  void close();
}
