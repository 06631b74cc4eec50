package dev.flotilla.client;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Remembers which thread took each lock of a client, so that no thread waits for itself. */
final class HeldLocks {
  /** Stands for the sharded keys, because the ids of groups are positive. */
  static final int SHARDED = 0;

  private record Name(int group, String lock) {}

  private record Holder(Thread thread, Lock lock) {}

  private final Map<Name, Holder> holders = new ConcurrentHashMap<>();

  /**
   * Records that the current thread has acquired a lock in a keyspace's group, or in {@link
   * #SHARDED}.
   */
  <L extends Lock> L add(int group, String name, L lock) {
    Name key = new Name(group, name);
    Holder holder = new Holder(Thread.currentThread(), lock);
    holders.put(key, holder);
    var unused = lock.ended().thenRun(() -> holders.remove(key, holder));
    return lock;
  }

  /** Throws an {@link IllegalStateException} if the current thread holds the lock. */
  void checkNotHeld(int group, String name) {
    Holder holder = holders.get(new Name(group, name));
    if (holder != null && holder.thread.equals(Thread.currentThread()) && holder.lock.isHeld()) {
      throw new IllegalStateException(
          "this thread already holds the lock '%s', and would wait for itself; pass the lock on"
              .formatted(name));
    }
  }
}
