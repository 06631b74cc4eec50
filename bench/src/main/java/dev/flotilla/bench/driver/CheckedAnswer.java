package dev.flotilla.bench.driver;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The result of an operation, validated against the expected answer.
 *
 * @param group the Raft group that answered; 0 when the driver does not know
 * @param revision of the key, as read or as written; 0 when the driver does not know
 * @param cursor where a scan goes on; null when there are no more keys, and for other operations
 * @param failure null when it succeeded
 */
public record CheckedAnswer(
    int group, long revision, @Nullable String cursor, @Nullable OperationFailure failure) {

  /** A success without group or revision. */
  public static final CheckedAnswer OK = succeeded(0, 0);

  public static CheckedAnswer succeeded(int group, long revision) {
    return new CheckedAnswer(group, revision, null, null);
  }

  /** A conditional write lost a race. */
  public static CheckedAnswer conflict(String sample) {
    return new CheckedAnswer(0, 0, null, OperationFailure.conflict(sample));
  }

  public static CheckedAnswer failed(String code, OperationFailure.Effect effect, String sample) {
    return new CheckedAnswer(0, 0, null, new OperationFailure(code, effect, sample));
  }

  /** The answer differs from the expected one. */
  public static CheckedAnswer mismatch(String sample) {
    return failed("MISMATCH", OperationFailure.Effect.WRONG, sample);
  }

  /** Compares the value that was read with what the operation expects. */
  public static CheckedAnswer ofValue(
      LoadOperation.Get get, byte[] value, int group, long revision) {
    return get.expects(value)
        ? succeeded(group, revision)
        : mismatch(new String(value, StandardCharsets.ISO_8859_1));
  }
}
