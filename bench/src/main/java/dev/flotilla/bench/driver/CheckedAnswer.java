package dev.flotilla.bench.driver;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The result of an operation, validated against the expected answer.
 *
 * @param group the Raft group that answered; 0 when the driver does not know
 * @param revision of the key, as read or as written; 0 when the driver does not know
 * @param failure null when it succeeded
 */
public record CheckedAnswer(int group, long revision, @Nullable OperationFailure failure) {

  /** A success without group or revision. */
  public static final CheckedAnswer OK = new CheckedAnswer(0, 0, null);

  public static CheckedAnswer failed(String code, OperationFailure.Effect effect, String sample) {
    return new CheckedAnswer(0, 0, new OperationFailure(code, effect, sample));
  }

  /** The answer differs from the expected one. */
  public static CheckedAnswer mismatch(String sample) {
    return failed("MISMATCH", OperationFailure.Effect.WRONG, sample);
  }

  /** Compares the value that was read with what the operation expects. */
  public static CheckedAnswer ofValue(
      LoadOperation.Get get, byte[] value, int group, long revision) {
    return get.expects(value)
        ? new CheckedAnswer(group, revision, null)
        : mismatch(new String(value, StandardCharsets.ISO_8859_1));
  }
}
