package dev.flotilla.simulation.mutants;

import dev.flotilla.testing.Checkout;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the simulator on a mutant with one seed after another, until the mutant is caught or its
 * seed budget is exhausted.
 */
final class Hunt {
  static final String KNOWN_SEEDS = "mutant-seeds.properties";

  private static final int SEEDS_BETWEEN_STARTS = 100_000;

  /**
   * The result for one mutant.
   *
   * @param seedsToCatch the number of seeds that each search needed, or 0 if it exhausted the
   *     budget
   * @param violation the first violation that exposed the mutant, or null if there was none
   */
  record Result(Mutant mutant, int[] seedsToCatch, @Nullable String violation, long millis) {

    boolean survived() {
      return Arrays.stream(seedsToCatch).anyMatch(seeds -> seeds == 0);
    }

    /** Returns the name of the first violated rule. */
    String rule() {
      return violation == null ? "" : violation.substring(0, Math.max(0, violation.indexOf(':')));
    }

    /**
     * Returns the median number of seeds over all searches, counting a failed search as infinite.
     */
    int medianSeeds() {
      int[] sorted =
          Arrays.stream(seedsToCatch)
              .map(seeds -> seeds == 0 ? Integer.MAX_VALUE : seeds)
              .sorted()
              .toArray();
      return sorted[sorted.length / 2];
    }
  }

  /** Identifies one simulation run. */
  record Run(Focus focus, long seed) implements Comparable<Run> {
    /** The control experiment: the violation in the unmutated code, if there is one. */
    Optional<String> control() {
      return Optional.ofNullable(new InnerSeedRun().run(seed, focus.name()).violation())
          .map(violation -> this + ": " + violation);
    }

    @Override
    public int compareTo(Run other) {
      int byFocus = focus.compareTo(other.focus);
      return byFocus != 0 ? byFocus : Long.compare(seed, other.seed);
    }
  }

  private final Properties knownSeeds = new Properties();
  private final List<Path> classPath;
  private final MutantCompiler compiler;
  private @Nullable PackageUsers users;
  private final ConcurrentSkipListSet<Run> runs = new ConcurrentSkipListSet<>();

  Hunt() throws IOException {
    try (InputStream file = Hunt.class.getResourceAsStream("/" + KNOWN_SEEDS)) {
      knownSeeds.load(file);
    }
    String booter = System.getProperty("surefire.test.class.path");
    String entries = booter == null ? System.getProperty("java.class.path") : booter;
    classPath = Pattern.compile(File.pathSeparator).splitAsStream(entries).map(Path::of).toList();
    compiler = new MutantCompiler(Checkout.ROOT, classPath);
  }

  private synchronized PackageUsers users() throws IOException {
    if (users == null) {
      users = new PackageUsers(classPath);
    }
    return users;
  }

  /** The runs that have caught a mutant so far. */
  SortedSet<Run> runs() {
    return Collections.unmodifiableSortedSet(runs);
  }

  /** The runs that are known to catch the mutants. */
  List<Run> knownRuns() {
    return Mutants.all().stream()
        .map(mutant -> new Run(mutant.focus(), knownSeed(mutant)))
        .distinct()
        .toList();
  }

  int knownSeed(Mutant mutant) {
    return Math.min(mutant.seeds(), Integer.parseInt(knownSeeds.getProperty(mutant.name(), "1")));
  }

  /** Fails when the code that the mutant breaks is no longer there. */
  void patch(Mutant mutant) throws IOException {
    compiler.patch(mutant);
  }

  /**
   * Runs simulations until the mutant is caught or the budget is exhausted.
   *
   * @param starts the number of independent searches, each in a separate range of seeds
   */
  Result hunt(Mutant mutant, int starts) throws IOException {
    long startedNanos = System.nanoTime();
    SeedRun simulator =
        new MutantLoader(compiler.compile(mutant), users(), Hunt.class.getClassLoader())
            .simulator();
    int[] seedsToCatch = new int[starts];
    String violation = null;
    for (int start = 0; start < starts; start++) {
      long first = 1 + (long) start * SEEDS_BETWEEN_STARTS;
      for (int tried : order(mutant, starts)) {
        SeedRun.Outcome outcome = simulator.run(first + tried - 1, mutant.focus().name());
        if (outcome.violation() != null) {
          seedsToCatch[start] = tried;
          violation = violation == null ? outcome.violation() : violation;
          runs.add(new Run(mutant.focus(), first + tried - 1));
          break;
        }
      }
    }
    long millis = (System.nanoTime() - startedNanos) / 1_000_000;
    return new Result(mutant, seedsToCatch, violation, millis);
  }

  /**
   * Returns the seeds from 1 to the mutant's budget, in the order to try them. Runs are
   * deterministic, so the seed known to catch the mutant comes first. That hint is not used with
   * several searches, which measure how hard the mutant is to catch.
   */
  private int[] order(Mutant mutant, int starts) {
    int known = starts > 1 ? 1 : knownSeed(mutant);
    return IntStream.concat(IntStream.of(known), IntStream.rangeClosed(1, mutant.seeds()))
        .distinct()
        .toArray();
  }
}
