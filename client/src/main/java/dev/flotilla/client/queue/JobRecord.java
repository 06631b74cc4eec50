package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The value of a job's key: one line of text, and the payload. Together they fit into the page of a
 * scan.
 *
 * @param attempts how many attempts have failed
 * @param rescues how often the job's worker has vanished since the last exception
 * @param unique the key that no other waiting or running job has, or empty
 * @param error why the last attempt has failed, or empty
 */
public record JobRecord(
    int attempts, int rescues, String unique, String error, ByteString payload) {
  public static final int MAX_PAYLOAD_BYTES = 60 << 10;
  public static final int MAX_UNIQUE_BYTES = 512;

  private static final int MAX_ERROR_CHARS = 500;

  /** One rescue usually follows a killed process, and is no reason to leave threads idle. */
  private static final int RESCUES_TO_RUN_ALONE = 2;

  private static final Pattern HEADER =
      Pattern.compile(
          "v1 attempts=([0-9]{1,9}) rescues=([0-9]{1,9}) unique=(\\S*+) error=(.*)",
          Pattern.DOTALL);

  /** Creates the record of a job that has not run yet. */
  public JobRecord(String unique, ByteString payload) {
    this(0, 0, unique, "", payload);
  }

  /** Returns empty for any value that {@link #encode} could not have written. */
  public static Optional<JobRecord> decode(ByteString value) {
    int end = 0;
    while (end < value.size() && value.byteAt(end) != '\n') {
      end++;
    }
    Matcher header = HEADER.matcher(value.substring(0, end).toStringUtf8());
    if (end == value.size() || value.size() - end - 1 > MAX_PAYLOAD_BYTES || !header.matches()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
              new JobRecord(
                  Integer.parseInt(header.group(1)),
                  Integer.parseInt(header.group(2)),
                  URLDecoder.decode(header.group(3), StandardCharsets.UTF_8),
                  header.group(4),
                  value.substring(end + 1)))
          .filter(record -> record.error.length() <= MAX_ERROR_CHARS)
          .filter(record -> ByteString.copyFromUtf8(record.unique).size() <= MAX_UNIQUE_BYTES);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  public ByteString encode() {
    String header =
        "v1 attempts="
            + attempts
            + " rescues="
            + rescues
            + " unique="
            + URLEncoder.encode(unique, StandardCharsets.UTF_8)
            + " error="
            + error;
    return ByteString.copyFromUtf8(header + "\n").concat(payload);
  }

  public boolean mustRunAlone() {
    return rescues >= RESCUES_TO_RUN_ALONE;
  }

  /** Returns the error for a handler's exception, with room for its root cause. Never throws. */
  public static String describe(Throwable failure) {
    try {
      List<Throwable> chain = new ArrayList<>();
      for (Throwable e = failure; e != null && !chain.contains(e); e = e.getCause()) {
        chain.add(e);
      }
      Throwable root = chain.getLast();
      String text = failure.toString();
      return root.equals(failure)
          ? text
          : text.substring(0, Math.min(text.length(), MAX_ERROR_CHARS / 2)) + ", caused by " + root;
    } catch (Throwable e) {
      // The exception's methods are the application's code, and the attempt must end regardless.
      return failure.getClass().getName();
    }
  }

  JobRecord failed(String reason) {
    StringBuilder line = new StringBuilder();
    reason
        .chars()
        .limit(MAX_ERROR_CHARS)
        .forEach(c -> line.append(Character.isISOControl(c) ? ' ' : (char) c));
    return new JobRecord(attempts + 1, rescues, unique, line.toString(), payload);
  }

  JobRecord withRescues(int count) {
    return new JobRecord(attempts, count, unique, error, payload);
  }
}
