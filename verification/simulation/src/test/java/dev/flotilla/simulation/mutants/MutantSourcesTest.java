package dev.flotilla.simulation.mutants;

import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Reports, in the fast build, all mutants whose patches no longer match the source code. */
final class MutantSourcesTest {
  @Test
  void theCodeThatEachMutantChangesStillExists() throws IOException {
    Hunt hunt = new Hunt();

    assertAll(Mutants.all().stream().map(mutant -> () -> hunt.patch(mutant)));
  }
}
