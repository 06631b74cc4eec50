package dev.flotilla.simulation.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.slf4j.LoggerFactory;

/**
 * Checks that the simulator catches every mutant within its seed budget, and that the unmutated
 * code passes with the same seeds ({@link MutantControlTest} covers the seeds known in advance).
 * The results are written to {@code target/mutants.md}.
 *
 * <p>{@code -Dmutants.starts=11} runs 11 searches per mutant in separate seed ranges, for a
 * meaningful median. {@code -Dmutants.only=name,name} selects mutants by name, and {@code
 * -Dmutants.share=3/10} selects every tenth, starting with the third.
 *
 * <p>If a mutant survives, add an invariant or scenarios that expose it ({@code Focus}). Remove it
 * only if it behaves exactly like the original. {@code mutant-seeds.properties} lists the seed that
 * catches each mutant, and this test prints the lines to update there.
 */
final class MutantIT {
  private static final int PARALLEL = 2;
  private static final int STARTS = Integer.getInteger("mutants.starts", 1);
  private static final List<String> ONLY =
      Arrays.stream(System.getProperty("mutants.only", "").split(","))
          .filter(name -> !name.isEmpty())
          .toList();

  private static final String[] SHARE = System.getProperty("mutants.share", "1/1").split("/", 2);

  private final Logger logs = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
  private Level usualLevel = Level.INFO;

  @BeforeEach
  void silenceTheNodes() {
    usualLevel = logs.getLevel();
    logs.setLevel(Level.OFF);
  }

  @AfterEach
  void letTheNodesSpeak() {
    logs.setLevel(usualLevel);
  }

  @Test
  void everyMutantIsCaughtAndTheCodeAsItIsIsNot(TestReporter reporter) throws Exception {
    Hunt hunt = new Hunt();
    List<Callable<Hunt.Result>> hunts = new ArrayList<>();
    for (Mutant mutant : mutants()) {
      hunts.add(() -> hunt.hunt(mutant, STARTS));
    }
    List<Hunt.Result> results = inParallel(hunts);
    write(results);
    reporter.publishEntry(
        "%d of %d mutants caught"
            .formatted(
                results.stream().filter(result -> !result.survived()).count(), hunts.size()));
    results.stream()
        .filter(result -> !result.survived() && STARTS == 1)
        .filter(result -> result.seedsToCatch()[0] != hunt.knownSeed(result.mutant()))
        .forEach(result ->
            reporter.publishEntry(
                "for %s: %s=%d"
                    .formatted(Hunt.KNOWN_SEEDS, result.mutant(), result.seedsToCatch()[0])));
    List<Hunt.Run> controls = new ArrayList<>(hunt.runs());
    controls.removeAll(hunt.knownRuns());
    assertThat(controls.parallelStream().flatMap(run -> run.control().stream()))
        .as("what was found in the code as it is")
        .isEmpty();
    assertThat(results.stream().filter(Hunt.Result::survived).map(Hunt.Result::mutant))
        .as("mutants that survived")
        .isEmpty();
  }

  @Test
  void namesAreUsedOnce() {
    assertThat(Mutants.all().stream().map(Mutant::name)).doesNotHaveDuplicates();
  }

  private static List<Mutant> mutants() {
    List<Mutant> all = Mutants.all();
    int shares = Integer.parseInt(SHARE[1]);
    return IntStream.iterate(Integer.parseInt(SHARE[0]) - 1, i -> i < all.size(), i -> i + shares)
        .mapToObj(all::get)
        .filter(mutant -> ONLY.isEmpty() || ONLY.contains(mutant.name()))
        .toList();
  }

  private static <T> List<T> inParallel(List<Callable<T>> tasks) throws Exception {
    try (ExecutorService threads = Executors.newFixedThreadPool(PARALLEL)) {
      List<T> results = new ArrayList<>();
      try {
        for (Future<T> result : threads.invokeAll(tasks)) {
          results.add(result.get());
        }
      } catch (ExecutionException e) {
        throw e.getCause() instanceof Exception cause ? cause : e;
      }
      return results;
    }
  }

  private static void write(List<Hunt.Result> results) throws IOException {
    StringBuilder table = new StringBuilder();
    table
        .append("| mutant | hazard | the bug | runs | seeds to catch | what gave it away | ms |\n")
        .append("| --- | --- | --- | --- | --- | --- | --- |\n");
    for (Hunt.Result result : results) {
      Mutant mutant = result.mutant();
      table.append(
          "| %s | %s | %s | %s | %s | %s | %d |%n"
              .formatted(
                  mutant.name(),
                  mutant.hazards(),
                  mutant.what(),
                  mutant.focus(),
                  seeds(result),
                  result.rule(),
                  result.millis()));
    }
    Path target = Files.createDirectories(Path.of("target"));
    Files.writeString(target.resolve("mutants.md"), table);
  }

  /**
   * Formats the number of seeds that each search needed, preceded by the median if there are
   * several.
   */
  private static String seeds(Hunt.Result result) {
    String each =
        Arrays.stream(result.seedsToCatch())
            .mapToObj(seeds -> seeds == 0 ? "never" : String.valueOf(seeds))
            .collect(Collectors.joining(" "));
    return result.seedsToCatch().length == 1 ? each : result.medianSeeds() + " (" + each + ")";
  }
}
