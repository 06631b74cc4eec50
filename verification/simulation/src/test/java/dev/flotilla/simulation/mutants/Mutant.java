package dev.flotilla.simulation.mutants;

import java.util.ArrayList;
import java.util.List;

/**
 * A deliberate bug for mutation testing. If the code enforces a rule in two places, the mutant
 * breaks both.
 *
 * @param name a short name in kebab case
 * @param hazards hazard numbers in {@code docs/internals/hazards.md}, a section of the Raft thesis,
 *     or a transaction rule
 * @param what a short description of the bug
 * @param focus the kind of scenario that must catch the bug
 * @param seeds the number of seeds within which the bug must be caught
 */
record Mutant(String name, String hazards, String what, Focus focus, int seeds, List<Edit> edits) {

  private static final int USUAL_SEEDS = 200;

  /**
   * A text replacement in a source file.
   *
   * @param type the simple name of the type whose source is changed
   * @param original the text to replace, which must occur exactly once, ignoring line breaks
   */
  record Edit(String type, String original, String replacement) {}

  static Mutant of(String name, String hazards, String what) {
    return new Mutant(name, hazards, what, Focus.SWARM, USUAL_SEEDS, List.of());
  }

  Mutant edit(String type, String original, String replacement) {
    List<Edit> more = new ArrayList<>(edits);
    more.add(new Edit(type, original, replacement));
    return new Mutant(name, hazards, what, focus, seeds, List.copyOf(more));
  }

  Mutant within(int otherSeeds) {
    return new Mutant(name, hazards, what, focus, otherSeeds, edits);
  }

  Mutant in(Focus otherFocus) {
    return new Mutant(name, hazards, what, otherFocus, seeds, edits);
  }

  @Override
  public String toString() {
    return name;
  }
}
