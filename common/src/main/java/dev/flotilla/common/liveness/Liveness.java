package dev.flotilla.common.liveness;

import dev.flotilla.common.liveness.GroupLiveness.State;
import java.util.BitSet;
import java.util.function.LongSupplier;

/** The {@link GroupLiveness} of all groups, by their ids. Thread-safe. */
public final class Liveness {
  private final LongSupplier nanoTime;
  private final PerGroup<GroupLiveness> groups;

  public Liveness(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    long createdNanos = nanoTime.getAsLong();
    this.groups = new PerGroup<>(group -> new GroupLiveness(group, nanoTime, createdNanos));
  }

  public GroupLiveness of(int group) {
    return groups.of(group);
  }

  public boolean isLive(int group) {
    return of(group).state() == State.LIVE;
  }

  /**
   * Returns whether a group is live for work that reads, and may write. The id 0 stands for work
   * whose groups are unknown, which is live while it is answered, or while all groups are.
   */
  public boolean isLiveAt(int group, long nowNanos, boolean mayWrite) {
    return group == 0
        ? of(0).hasJustAnswered(nowNanos) || lateGroups().isEmpty()
        : of(group).isLiveAt(nowNanos, mayWrite);
  }

  /** Returns the worst state among some groups. */
  public State worstOf(BitSet some) {
    long now = nanoTime();
    State worst = State.LIVE;
    for (int group = some.nextSetBit(0); group >= 0; group = some.nextSetBit(group + 1)) {
      State state = of(group).stateAt(now);
      worst = state.compareTo(worst) > 0 ? state : worst;
    }
    return worst;
  }

  /** Returns the groups that are late or down. */
  public BitSet lateGroups() {
    long now = nanoTime();
    BitSet late = new BitSet(0);
    for (GroupLiveness group : groups.values()) {
      if (group.stateAt(now) != State.LIVE) {
        late.set(group.id);
      }
    }
    return late;
  }

  /** Reads the clock by which silence is measured. */
  public long nanoTime() {
    return nanoTime.getAsLong();
  }
}
