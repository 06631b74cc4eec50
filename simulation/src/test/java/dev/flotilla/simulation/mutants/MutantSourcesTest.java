package dev.flotilla.simulation.mutants;

import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tells in the fast build, and for all mutants at once, which ones the code has left behind. */
final class MutantSourcesTest {
  @Test
  void theCodeThatEachMutantChangesStillExists() throws IOException {
    Hunt hunt = new Hunt();

    assertAll(Mutants.all().stream().map(mutant -> () -> hunt.patch(mutant)));
  }
}
