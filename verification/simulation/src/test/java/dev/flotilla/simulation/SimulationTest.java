package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SimulationTest {
  /** The number of seeds to run. The full build sets a higher number. */
  static final int SEEDS = Integer.getInteger("simulation.seeds", 30);

  /** With fewer seeds, a coverage mark may be missed by chance. */
  private static final int SEEDS_FOR_ALL_MARKS = 300;

  /**
   * Coverage marks that are hit only once in several hundred seeds, which is too rare to require.
   */
  private static final EnumSet<CoverageMark> RARE =
      EnumSet.of(CoverageMark.SNAPSHOT_INSTALLED_OVER_LONGER_LOG);

  /** CI derives the first seed from the commit. */
  static final long FIRST_SEED = Long.getLong("simulation.from", 1);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void everythingHoldsAndEverythingHappensOverManySeeds() {
    CoverageMarks marks = run(Profile.SWARM, SEEDS);
    requireMarks(
        marks,
        EnumSet.complementOf(RARE).stream()
            .filter(mark -> !mark.needsMvcc() && !mark.needsControlPlane()));
  }

  @Test
  void invariantsHoldAndCoverageMarksAreReachedForMvccStores() {
    CoverageMarks marks = run(Profile.MVCC, Math.max(1, SEEDS / 5));
    requireMarks(marks, EnumSet.allOf(CoverageMark.class).stream().filter(CoverageMark::needsMvcc));
  }

  @Test
  void invariantsHoldWhenGroupsAreAppliedInParallel() {
    run(Profile.PARALLEL, Math.max(8, SEEDS / 40));
  }

  @Test
  void onlyAFailedDiskStopsANodeWhateverItsEnginesReport() {
    run(Profile.STORAGE, Math.max(2, SEEDS / 15));
  }

  private static void requireMarks(CoverageMarks marks, Stream<CoverageMark> wanted) {
    if (SEEDS >= SEEDS_FOR_ALL_MARKS) {
      assertThat(marks.hits().keySet())
          .as("a mark that is never hit says that the runs do not reach what they claim to test")
          .containsAll(wanted.toList());
    }
  }

  /**
   * Always includes seed 1, so that tests can rely on the coverage marks that this seed is known to
   * hit.
   */
  static CoverageMarks run(Profile profile, int seeds) {
    long started = System.nanoTime();
    List<RunResult> results =
        LongStream.concat(LongStream.of(1), LongStream.range(FIRST_SEED, FIRST_SEED + seeds))
            .distinct()
            .parallel()
            .mapToObj(seed -> Simulation.run(seed, profile))
            .toList();
    CoverageMarks marks = new CoverageMarks();
    long virtualNanos = 0;
    for (RunResult result : results) {
      assertThat(result.passed()).as(() -> report(result, profile)).isTrue();
      marks.addAll(result.marks());
      virtualNanos += result.virtualNanos();
    }
    double seconds = (System.nanoTime() - started) / 1e9;
    System.out.printf(
        "simulation %s: %d seeds, %.1f a second, %.2f virtual hours, %d of %d marks%n",
        profile,
        seeds,
        seeds / seconds,
        virtualNanos / 3.6e12,
        marks.hits().size(),
        CoverageMark.values().length);
    return marks;
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    for (long seed = 1; seed <= 2; seed++) {
      assertThat(Simulation.run(seed, Profile.SWARM).traceHash())
          .isEqualTo(Simulation.run(seed, Profile.SWARM).traceHash());
    }
  }

  @Test
  void faultFreeRunsPassWithoutUnknownOutcomes() {
    for (long seed = 1; seed <= Math.max(2, SEEDS / 30); seed++) {
      RunResult result = Simulation.run(seed, Profile.CALM);
      assertThat(result.passed()).as(() -> report(result, Profile.CALM)).isTrue();
      assertThat(result.marks().count(CoverageMark.COMMAND_UNKNOWN)).isZero();
    }
  }

  @Test
  void theReplayCommandLeavesOutTheSameFaults() {
    RunResult result = Simulation.run(1, Profile.CALM);
    assertThat(report(result, Profile.CALM).strip()).endsWith("--from 1");
    assertThat(report(result, Profile.CALM, Fault.Kind.PAUSE, Fault.Kind.KILL).strip())
        .endsWith("--profile CALM --seeds 1 --from 1 --without KILL,PAUSE");
  }

  static String report(RunResult result, Profile profile, Fault.Kind... without) {
    StringWriter text = new StringWriter();
    new FailureReport(result, profile, Set.of(without)).print(new PrintWriter(text));
    return text.toString();
  }
}
