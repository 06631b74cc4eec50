package dev.flotilla.bench.driver;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The result of a benchmark operation, after its response was validated.
 *
 * @param group the Raft group that responded, or 0 if unknown
 * @param revision the revision of the key that was read or written, or 0 if unknown
 * @param cursor the position at which a scan continues, or null if there are no more keys or the
 *     operation is not a scan
 * @param failure the failure, or null on success
 */
public record CheckedAnswer(
    int group, long revision, @Nullable String cursor, @Nullable OperationFailure failure) {

  /** A success without group or revision. */
  public static final CheckedAnswer OK = succeeded(0, 0);

  public static CheckedAnswer succeeded(int group, long revision) {
    return new CheckedAnswer(group, revision, null, null);
  }

  /** Returns the result of a conditional write that lost a race. */
  public static CheckedAnswer conflict(String excerpt) {
    return new CheckedAnswer(0, 0, null, OperationFailure.conflict(excerpt));
  }

  /**
   * Returns the result of a failed operation.
   *
   * @param code the label by which failures are counted
   * @param effect what is known about the operation's outcome
   * @param excerpt the text of the response or error
   */
  public static CheckedAnswer failed(String code, OperationFailure.Effect effect, String excerpt) {
    return new CheckedAnswer(0, 0, null, new OperationFailure(code, effect, excerpt));
  }

  /** Returns the result for a response that differs from the expected one. */
  public static CheckedAnswer mismatch(String excerpt) {
    return failed("MISMATCH", OperationFailure.Effect.WRONG, excerpt);
  }

  /** Compares the value that was read with what the operation expects. */
  public static CheckedAnswer ofValue(
      LoadOperation.Get get, byte[] value, int group, long revision) {
    return get.expects(value)
        ? succeeded(group, revision)
        : mismatch(new String(value, StandardCharsets.ISO_8859_1));
  }
}
