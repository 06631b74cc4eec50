package dev.flotilla.balancer.load;

import java.util.Locale;

/** The outcome of an operation, which distinguishes client errors from cluster failures. */
public enum OperationOutcome {
  /** The operation was served, even if the key was absent or a condition did not hold. */
  OK,
  /** The operation was invalid, was not permitted, or exceeded one of its caller's limits. */
  REJECTED,
  /** The cluster could not serve the operation. */
  FAILED;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** The name in JSON and metrics. */
  public String text() {
    return text;
  }
}
