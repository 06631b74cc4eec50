package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The FIFO queue of blocked commands that wait for a value of one type at one key.
 *
 * <p>To avoid a thundering herd, commands are woken in successive <i>rounds</i>. The commands of a
 * round run again, and their writes usually share one commit. Rounds grow until a command finds
 * nothing, so a single element reruns only two commands however long the queue is, and many
 * elements need few commits. XREAD consumes nothing, so one round wakes all such readers. Each
 * consumer group has a separate queue, because its members do compete for entries.
 */
final class WaitQueue {
  /**
   * The size of the first round. Usually one element has arrived: the first command takes it, and
   * the second finds the key empty, which makes another round unnecessary.
   */
  private static final int INITIAL_ROUND_SIZE = 2;

  private static final int GROWTH_FACTOR = 4;
  private static final int MAX_ROUND_SIZE = 256;

  /** Identifies a queue by the awaited key and type, and by the stream consumer group, if any. */
  record Key(ByteString key, KeyType type, @Nullable ByteString group) {}

  final Key key;

  /** The waiters, grouped by the list of keys that they wait for. */
  final Set<WaitingGroup> groups = new LinkedHashSet<>();

  private int roundSize = INITIAL_ROUND_SIZE;
  private int runningWaiters;
  private boolean seenEmpty;
  private boolean changedInRound;

  /** The ticket of the key's latest change. A run with a lower ticket may have missed it. */
  private long changeTicket;

  WaitQueue(Key key) {
    this.key = key;
  }

  /**
   * Returns whether the waiters must run again after a write of this type, or a deletion if it is
   * null. Any change affects a consumer group's waiters, because it may have removed the group.
   */
  boolean isAffectedBy(@Nullable KeyType type) {
    return type == key.type || key.group != null;
  }

  /** Starts a round, immediately or after the current one, because the key may have elements. */
  void wake(long ticket) {
    changeTicket = ticket;
    changedInRound = true;
    if (runningWaiters == 0) {
      startRound();
    }
  }

  private void startRound() {
    changedInRound = false;
    seenEmpty = false;
    for (Waiter waiter : oldest(isNonConsuming() ? Integer.MAX_VALUE : roundSize)) {
      runningWaiters++;
      waiter.joinRound(this);
      if (waiter.runTicket < changeTicket && !isNonConsuming()) {
        // This waiter's run in flight may miss the change, and later waiters must not overtake it.
        break;
      }
    }
  }

  /**
   * Wakes the waiters that arrived before {@code woken}. That waiter was woken by another key but
   * may also pop from this one, so older waiters must run first.
   */
  void wakeOlderThan(Waiter woken) {
    if (runningWaiters > 0 && groups.size() > 1) {
      for (Waiter waiter : oldest(MAX_ROUND_SIZE)) {
        if (waiter.arrivalTicket < woken.arrivalTicket && waiter.isIdle()) {
          runningWaiters++;
          waiter.joinRound(this);
        }
      }
    }
  }

  /** Returns whether a round is under way, so that the key may have elements for the waiters. */
  boolean isInRound() {
    return runningWaiters > 0;
  }

  /**
   * Wakes the oldest waiters that a batch lacks, and adds them to {@code missing}. Those behind a
   * waiter that has found nothing in the batch would find nothing either.
   */
  void wakeForBatch(Waiters.Batch batch, int count, Set<Waiter> missing) {
    int room = batch.room() - missing.size();
    int wanted = isNonConsuming() ? room : Math.min(room, count);
    for (Waiter waiter : oldest(batch.waiterCount() + missing.size() + wanted, batch::accepts)) {
      if (wanted <= 0 || (batch.foundNothing(waiter) && !isNonConsuming())) {
        return;
      }
      if (batch.contains(waiter)) {
        continue;
      }
      if (missing.add(waiter)) {
        wanted--;
        if (waiter.isIdle()) {
          runningWaiters++;
          waiter.joinRound(this);
        }
      }
    }
  }

  void runEnded(boolean foundNothing, long runTicket) {
    boolean fresh = runTicket > changeTicket;
    seenEmpty |= foundNothing && fresh;
    changedInRound |= foundNothing && !fresh && isNonConsuming();
    if (--runningWaiters > 0) {
      return;
    }
    boolean mayHaveMore = !seenEmpty && !isNonConsuming();
    roundSize =
        mayHaveMore && !foundNothing
            ? Math.min(MAX_ROUND_SIZE, roundSize * GROWTH_FACTOR)
            : INITIAL_ROUND_SIZE;
    if (mayHaveMore || changedInRound) {
      startRound();
    }
  }

  private List<Waiter> oldest(int count) {
    return oldest(count, _ -> true);
  }

  /** Returns the oldest waiters. The groups are nearly in order, so sorting is about linear. */
  private List<Waiter> oldest(int count, Predicate<Waiter> isEligible) {
    List<Waiter> oldest = new ArrayList<>(groups.size());
    for (WaitingGroup group : groups) {
      Iterator<Waiter> next = group.waiters.iterator();
      for (int start = oldest.size(); oldest.size() - start < count && next.hasNext(); ) {
        Waiter waiter = next.next();
        if (isEligible.test(waiter)) {
          oldest.add(waiter);
        }
      }
    }
    oldest.sort(Waiter.BY_ARRIVAL);
    return oldest.subList(0, Math.min(count, oldest.size()));
  }

  boolean isNonConsuming() {
    return key.group == null && key.type.waiterKind() == KeyType.WaiterKind.READERS;
  }
}
