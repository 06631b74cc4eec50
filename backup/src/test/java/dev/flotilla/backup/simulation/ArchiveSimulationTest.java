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
 * A whole backup remains, and {@code list} and {@code verify} say what a restore will do.
 *
 * <p>It runs months in the life of a target, while clocks jump, objects are damaged and writers are
 * killed. {@code -Darchive.seeds=N} sets the number of runs.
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
