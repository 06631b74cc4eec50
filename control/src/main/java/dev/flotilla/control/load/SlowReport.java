package dev.flotilla.control.load;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The newest slow operations of all balancers. The API serves it as it is.
 *
 * @param slowerThanMicros from which an operation is kept; negative = none is
 * @param kept how many entries there are, of which the list may show fewer
 * @param causes of all kept entries, the one with the most time first
 * @param entries the newest first
 */
public record SlowReport(
    long slowerThanMicros,
    int maxEntries,
    int kept,
    List<Cause> causes,
    List<Entry> entries,
    LoadSources sources) {

  /**
   * The entries whose largest part is the same.
   *
   * @param micros their whole time
   */
  public record Cause(String cause, int entries, long micros) {}

  /**
   * @param atMillis when it ended
   * @param keys the first few
   * @param user null if the caller has not logged in
   * @param partMicros where the time went; only parts that took some
   * @param cause the largest part
   * @param restarts how often it began again
   * @param explanation names the largest part in a sentence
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
