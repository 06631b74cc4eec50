package dev.flotilla.simulation.mutants;

/**
 * Runs the simulator inside a mutant's class loader. This class and the simulator are reloaded for
 * each mutant.
 */
public final class InnerSeedRun implements SeedRun {
  public InnerSeedRun() {}

  @Override
  public Outcome run(long seed, String focus) {
    return Focus.valueOf(focus).run(seed);
  }
}
