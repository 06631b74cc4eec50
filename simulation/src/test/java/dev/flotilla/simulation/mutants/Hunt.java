package dev.flotilla.simulation.mutants;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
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

/** Lets the simulator look for a mutant, seed after seed, until it finds it or its budget is up. */
final class Hunt {
  static final String KNOWN_SEEDS = "mutant-seeds.properties";

  private static final int SEEDS_BETWEEN_STARTS = 100_000;

  /**
   * How a mutant fared.
   *
   * @param seedsToCatch for each start, how many seeds it took; 0 = not within the budget
   * @param violation what gave it away first; null when nothing did
   */
  record Result(Mutant mutant, int[] seedsToCatch, @Nullable String violation, long millis) {

    boolean survived() {
      return Arrays.stream(seedsToCatch).anyMatch(seeds -> seeds == 0);
    }

    /** The rule whose violation gave it away first. */
    String rule() {
      return violation == null ? "" : violation.substring(0, Math.max(0, violation.indexOf(':')));
    }

    /** The median over all starts, one that was not caught counting as more than any. */
    int medianSeeds() {
      int[] sorted =
          Arrays.stream(seedsToCatch)
              .map(seeds -> seeds == 0 ? Integer.MAX_VALUE : seeds)
              .sorted()
              .toArray();
      return sorted[sorted.length / 2];
    }
  }

  /** A run that some mutant was looked for in. */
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
    compiler = new MutantCompiler(repository(), classPath);
  }

  /** The folder that holds all modules, from wherever the tests are run. */
  private static Path repository() throws IOException {
    Path at = Path.of("").toAbsolutePath();
    while (!Files.isDirectory(at.resolve("raft-node/src/main"))) {
      at = at.getParent();
      if (at == null) {
        throw new IOException("the sources are not above the working folder");
      }
    }
    return at;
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
   * Makes runs until the mutant is caught.
   *
   * @param starts how many times to begin, each far from the others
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
   * The mutant's whole budget, counted from 1. Runs are deterministic, so the seed that caught it
   * before comes first. Several starts measure how hard it is to find, and get no such help.
   */
  private int[] order(Mutant mutant, int starts) {
    int known = starts > 1 ? 1 : knownSeed(mutant);
    return IntStream.concat(IntStream.of(known), IntStream.rangeClosed(1, mutant.seeds()))
        .distinct()
        .toArray();
  }
}
