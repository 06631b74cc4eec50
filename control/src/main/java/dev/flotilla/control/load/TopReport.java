package dev.flotilla.control.load;

import java.util.List;

/**
 * The busiest keys, commands, scripts and users across all balancers in the last ten seconds. Each
 * list is sorted with the busiest first. The HTTP API serializes this record directly.
 *
 * @param findings notable observations, one sentence each
 * @param directPerSecond the request rate of clients that connect directly to the nodes, which no
 *     other figure includes
 */
public record TopReport(
    List<String> findings,
    Rates total,
    double directPerSecond,
    List<Named> protocols,
    List<Key> keysByCalls,
    List<Key> keysByBytes,
    List<Key> keysByTime,
    List<Named> commands,
    List<Named> scripts,
    List<Named> users,
    LoadSources sources) {

  /** The maximum number of rows that a caller may request per list. */
  public static final int MAX_ROWS = 50;

  /**
   * The load of one row. All values except the mean latency are per second.
   *
   * @param writes the calls that were writes
   * @param failed the calls that the cluster could not serve
   * @param rejected the calls that were invalid, not permitted or over a limit
   * @param millis the summed duration of all calls
   */
  public record Rates(
      double calls,
      double writes,
      double failed,
      double rejected,
      long bytes,
      double millis,
      long meanMicros) {

    public static Rates of(LoadTable.Sums sums) {
      return new Rates(
          rounded(sums.calls),
          rounded(sums.writes),
          rounded(sums.failed),
          rounded(sums.rejected),
          Math.round(sums.bytes),
          rounded(sums.nanos / 1e6),
          sums.calls == 0 ? 0 : Math.round(sums.nanos / sums.calls / 1e3));
    }

    private static double rounded(double value) {
      return Math.round(value * 100) / 100.0;
    }
  }

  public record Named(String name, Rates rates) {}

  /** The load on one key, whose name is redacted unless the caller may read the key. */
  public record Key(ShownKey name, Rates rates) {}
}
