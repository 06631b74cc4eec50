package dev.flotilla.control.load;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The combined slow log of all balancers. The HTTP API serializes this record directly.
 *
 * @param slowerThanMicros the duration from which an operation is logged, or a negative number if
 *     logging is off
 * @param kept the number of entries in the log, which may exceed the number returned
 * @param causes all logged entries grouped by cause, in descending order of total time
 * @param entries the entries, newest first
 */
public record SlowReport(
    long slowerThanMicros,
    int maxEntries,
    int kept,
    List<Cause> causes,
    List<Entry> entries,
    LoadSources sources) {

  /** The number and total duration of the entries whose longest phase is the same. */
  public record Cause(String cause, int entries, long micros) {}

  /**
   * One slow operation.
   *
   * @param atMillis when the operation ended
   * @param keys the operation's first few keys
   * @param user the user's name, or null if the client was not authenticated
   * @param partMicros the time spent in each phase, omitting phases that took none
   * @param cause the longest phase
   * @param restarts how many times the balancer retried the operation
   * @param explanation a sentence that describes the longest phase
   */
  public record Entry(
      long id,
      long atMillis,
      long micros,
      String protocol,
      String command,
      @Nullable String script,
      List<ShownKey> keys,
      int keyCount,
      @Nullable String user,
      String connection,
      @Nullable String connectionName,
      String balancer,
      String outcome,
      @Nullable String error,
      Map<String, Long> partMicros,
      String cause,
      int restarts,
      String explanation) {}
}
