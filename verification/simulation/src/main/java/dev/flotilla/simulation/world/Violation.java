package dev.flotilla.simulation.world;

/** Thrown when a simulation run violates an invariant. */
public final class Violation extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String rule;

  /**
   * Creates a violation.
   *
   * @param rule a short statement of the invariant
   */
  public Violation(String rule, String detail) {
    super(rule + ": " + detail);
    this.rule = rule;
  }

  public Violation(String rule, String detail, Throwable cause) {
    super(rule + ": " + detail, cause);
    this.rule = rule;
  }

  public String rule() {
    return rule;
  }
}
