package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.simulation.check.InvariantChecker;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.KvCommandChecker;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.check.SlotOwnership;
import dev.flotilla.simulation.check.TxnChecker;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.World;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class PauseTest {
  private final Scenario scenario = Scenarios.generate(1, Scenarios.Profile.CALM);
  private final SlotOwnership owners =
      new SlotOwnership(new CoverageMarks(), new MetadataChecker(new CoverageMarks()));
  private final KeyHistory keys = new KeyHistory();
  private final World world =
      new World(
          scenario.seed(),
          scenario.cluster(),
          new SimulatedStateMachines(scenario),
          observed ->
              new InvariantChecker(
                  observed,
                  group ->
                      new KvCommandChecker(
                          group,
                          new CoverageMarks(),
                          owners,
                          keys,
                          new TxnChecker(observed, owners, keys)),
                  _ -> false));
  private final Host host = world.host(1);

  @Test
  void aPausedProcessDoesNotRun() {
    host.start();
    host.pause(TimeUnit.MINUTES.toNanos(1));

    assertThat(runsWithinASecond()).isFalse();
  }

  @Test
  void aPauseEndsWithItsProcess() {
    host.start();
    host.pause(TimeUnit.MINUTES.toNanos(1));
    host.kill();
    host.start();

    assertThat(runsWithinASecond()).isTrue();
  }

  private boolean runsWithinASecond() {
    while (world.timeline().step(TimeUnit.SECONDS.toNanos(1))) {
      assertThat(world.violation()).isNull();
    }
    return world.trace().lastEvents().stream().anyMatch(event -> event.label().equals(Host.LOOP));
  }
}
