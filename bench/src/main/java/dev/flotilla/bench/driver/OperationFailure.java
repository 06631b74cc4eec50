package dev.flotilla.bench.driver;

/**
 * Why an operation did not succeed.
 *
 * @param code short and from a small set, so that failures can be counted by it: an error code of
 *     the database, {@code HTTP_502}, {@code CONNECTION}, {@code CLIENT_TIMEOUT}, {@code MISMATCH}
 * @param sample the response or error text, truncated
 */
public record OperationFailure(String code, Effect effect, String sample) {

  /** The outcome of the failed operation. */
  public enum Effect {
    /** Refused; had no effect. */
    NOT_APPLIED,
    /** May or may not have happened. */
    UNKNOWN,
    /** Answered, but with a wrong value or format. */
    WRONG
  }

  private static final int MAX_SAMPLE_CHARS = 200;
  private static final String CONFLICT = "CONFLICT";

  public OperationFailure {
    if (sample.length() > MAX_SAMPLE_CHARS) {
      sample = sample.substring(0, MAX_SAMPLE_CHARS);
    }
  }

  /** A conditional write lost a race. This is correct behaviour, so it is counted separately. */
  public static OperationFailure conflict(String sample) {
    return new OperationFailure(CONFLICT, Effect.NOT_APPLIED, sample);
  }

  public boolean isConflict() {
    return code.equals(CONFLICT);
  }
}
