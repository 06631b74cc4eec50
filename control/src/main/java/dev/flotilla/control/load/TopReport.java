package dev.flotilla.control.load;

import java.util.List;

/**
 * What callers have asked of all balancers in the last ten seconds. The API serves it as it is.
 * Lists begin with the busiest.
 *
 * @param findings what stands out, each in one sentence
 * @param directPerSecond requests of clients that go straight to the nodes; no other figure has
 *     them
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

  /** The most that a list can be asked to have. */
  public static final int MAX_ROWS = 50;

  /**
   * All but the mean are per second.
   *
   * @param writes of the calls
   * @param failed of the calls, those that the cluster could not serve
   * @param rejected of the calls, those that were invalid, not allowed or beyond a limit
   * @param millis the time of all calls together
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

  public record Key(ShownKey name, Rates rates) {}
}
