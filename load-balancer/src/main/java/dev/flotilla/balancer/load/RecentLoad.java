package dev.flotilla.balancer.load;

import dev.flotilla.control.load.LoadSources;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.TopReport.Rates;
import dev.flotilla.proto.load.v1.LoadKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The combined load of all balancers over the last few seconds, for the dashboard. Rates are per
 * second.
 *
 * @param byGroup the rates by group id
 * @param latencies the operation rate in each of the {@link LatencyBuckets}
 * @param direct the request rate of clients that connect to the nodes directly
 * @param sources the balancers that are included, and those that are missing
 */
public record RecentLoad(
    Rates total,
    Map<Integer, Rates> byGroup,
    double[] latencies,
    double direct,
    LoadSources sources) {

  public static final RecentLoad NONE =
      of(new LoadTable(), 0, new LoadSources(List.of(), List.of(), ""));

  static RecentLoad of(LoadTable table, double direct, LoadSources sources) {
    Map<Integer, Rates> byGroup = new HashMap<>();
    table
        .rows(LoadKind.LOAD_KIND_GROUP)
        // Rows are keyed by a name and a numeric scope, which for a group is its id.
        .forEach((group, sums) -> byGroup.put(group.scope(), Rates.of(sums)));
    return new RecentLoad(Rates.of(table.total()), byGroup, table.latencies(), direct, sources);
  }

  public Rates ofGroup(int id) {
    return byGroup.getOrDefault(id, NONE.total);
  }

  /** Returns the rate of the operations that took longer than one second. */
  public double slowRate() {
    return LatencyBuckets.sumAbove(latencies, TimeUnit.SECONDS.toNanos(1));
  }
}
