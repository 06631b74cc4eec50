package dev.flotilla.redis.quota;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;

/**
 * The keys with which task queues recover the tasks of dead workers, and which a full quota must
 * therefore accept. Bull and BullMQ take a lock, and copy the IDs of the active tasks into a set. A
 * producer could make the same writes, so only the names identify them.
 */
final class RecoveryKeys {
  private static final ByteString LOCK = ByteString.copyFromUtf8(":stalled-check");
  private static final ByteString SET = ByteString.copyFromUtf8(":stalled");

  private RecoveryKeys() {}

  /** Returns one queue's keys if its lock is among those that a job has taken, or else none. */
  static List<ByteString> guardedBy(Stream<ByteString> locks) {
    return locks
        .filter(lock -> lock.endsWith(LOCK))
        .findFirst()
        .map(lock -> List.of(lock, lock.substring(0, lock.size() - LOCK.size()).concat(SET)))
        .orElse(List.of());
  }
}
