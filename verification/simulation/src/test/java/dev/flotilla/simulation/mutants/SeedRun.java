package dev.flotilla.simulation.mutants;

import org.jspecify.annotations.Nullable;

/** The interface for calling a simulator that another class loader has loaded. */
public interface SeedRun {

  /**
   * @param violation what was broken; null when nothing was
   * @param traceHash equal for equal runs
   */
  record Outcome(@Nullable String violation, long traceHash) {}

  /**
   * Runs the simulation with the given seed.
   *
   * @param focus the name of a {@link Focus}
   */
  Outcome run(long seed, String focus);
}
