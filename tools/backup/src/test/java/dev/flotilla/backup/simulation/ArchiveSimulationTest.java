package dev.flotilla.backup.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that an intact backup always remains, and that {@code list} and {@code verify} predict
 * what a restore does.
 *
 * <p>Each run simulates months of a backup target's use, with clock jumps, damaged objects and
 * killed writers. {@code -Darchive.seeds=N} sets the number of runs.
 */
final class ArchiveSimulationTest {
  private static final long FIRST_SEED = Long.getLong("archive.firstSeed", 1);
  private static final int SEEDS = Integer.getInteger("archive.seeds", 60);

  private final Set<Situation> reached = EnumSet.noneOf(Situation.class);
  private final List<String> failures = new ArrayList<>();

  private List<String> run(long seed) {
    ArchiveSimulation simulation = new ArchiveSimulation(seed, reached);
    try {
      simulation.run();
    } catch (IOException | RuntimeException | AssertionError e) {
      failures.add("seed %d: %s%n%s".formatted(seed, e, String.join("\n", simulation.trace)));
    }
    return simulation.trace;
  }

  @Test
  void aSeedDecidesTheRun() {
    assertThat(run(1)).isEqualTo(run(1)).isNotEqualTo(run(2));
    assertThat(failures).isEmpty();
  }

  @Tag("slow")
  @Test
  void theRulesHoldOverManySeeds() {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS && failures.size() < 20; seed++) {
      run(seed);
    }
    assertThat(String.join("\n\n", failures)).isEmpty();
    assertThat(reached).containsExactly(Situation.values());
  }
}
