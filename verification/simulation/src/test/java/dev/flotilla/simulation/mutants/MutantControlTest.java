package dev.flotilla.simulation.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * The control experiment of {@link MutantIT}. It runs with the other simulations, whose JVM has
 * optimised the simulator. The mutants' JVM cannot, because each mutant loads all classes again.
 */
@Tag("slow")
final class MutantControlTest {
  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void theRunsThatCatchMutantsFindNothingInTheUnmutatedCode() throws IOException {
    assertThat(new Hunt().knownRuns().parallelStream().flatMap(run -> run.control().stream()))
        .isEmpty();
  }
}
