package dev.flotilla.bench.driver;

/**
 * The reason why a benchmark operation failed.
 *
 * @param code a short, low-cardinality code by which failures are counted: a database error code,
 *     or one such as {@code HTTP_502}, {@code CONNECTION}, {@code CLIENT_TIMEOUT} or {@code
 *     MISMATCH}
 * @param sample the response or error text, truncated
 */
public record OperationFailure(String code, Effect effect, String sample) {

  /** The outcome of the failed operation. */
  public enum Effect {
    /** The operation was rejected and had no effect. */
    NOT_APPLIED,
    /** The operation may or may not have taken effect. */
    UNKNOWN,
    /** The response had a wrong value or format. */
    WRONG
  }

  private static final int MAX_SAMPLE_CHARS = 200;
  private static final String CONFLICT = "CONFLICT";

  public OperationFailure {
    if (sample.length() > MAX_SAMPLE_CHARS) {
      sample = sample.substring(0, MAX_SAMPLE_CHARS);
    }
  }

  /**
   * Returns the failure of a conditional write that lost a race. Conflicts are correct behaviour,
   * so they are counted separately.
   */
  public static OperationFailure conflict(String sample) {
    return new OperationFailure(CONFLICT, Effect.NOT_APPLIED, sample);
  }

  public boolean isConflict() {
    return code.equals(CONFLICT);
  }
}
