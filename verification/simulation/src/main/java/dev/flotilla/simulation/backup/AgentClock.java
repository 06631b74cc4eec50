package dev.flotilla.simulation.backup;

import dev.flotilla.raft.env.Clock;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.World;
import java.time.Duration;

/**
 * The simulated clocks of the agent, the process that takes backups. The wall clock is correct
 * unless a fault sets an offset.
 */
public final class AgentClock implements Clock {
  private final World world;
  private long offsetMillis;
  private boolean jumped;

  AgentClock(World world) {
    this.world = world;
  }

  public void setOffset(Duration offset) {
    offsetMillis = offset.toMillis();
    jumped |= !offset.isZero();
  }

  boolean hasJumped() {
    return jumped;
  }

  @Override
  public long nanoTime() {
    return world.host(1).clock().nanoTime();
  }

  @Override
  public long wallMillis() {
    // A coverage mark counts how often the simulation runs reach a situation.
    world.coverage().hitIf(offsetMillis != 0, CoverageMark.AGENT_READ_A_WRONG_CLOCK);
    return HostClock.wallMillisAt(world.timeline().nowNanos()) + offsetMillis;
  }
}
