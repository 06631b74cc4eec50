package dev.flotilla.balancer.load;

import java.util.Locale;

/** How an operation has ended, and whose doing that was. */
public enum OperationOutcome {
  /** Also when a key is absent, or a condition does not hold. */
  OK,
  /** It was invalid, not allowed, or beyond a limit of its caller. */
  REJECTED,
  /** The cluster could not serve it. */
  FAILED;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** The name in JSON and metrics. */
  public String text() {
    return text;
  }
}
