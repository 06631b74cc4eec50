package dev.flotilla.control.load;

import dev.flotilla.proto.load.v1.NearlyFullLimit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The threshold and the names of the limits that balancers report as {@link NearlyFullLimit}. */
public final class NearlyFullLimits {
  /** The used fraction from which a limit is nearly full. */
  public static final double RATIO = 0.8;

  public static final String QUEUE = "queue";

  /** Only balancers of 0.7 report this limit. */
  public static final String WAITING = "waiting";

  public static final String HTTP_CONNECTIONS = "http_connections";
  public static final String REDIS_CONNECTIONS = "redis_connections";

  /** The prefix of an account of memory, which its label follows. */
  public static final String MEMORY = "memory_";

  private NearlyFullLimits() {}

  /** Keeps the first report of each balancer and limit, and sorts by both. */
  public static List<NearlyFullLimit> merge(Stream<NearlyFullLimit> reports) {
    Map<String, NearlyFullLimit> all = new TreeMap<>();
    reports.forEachOrdered(
        each -> all.putIfAbsent(each.getBalancer() + " " + each.getLimit(), each));
    return List.copyOf(all.values());
  }
}
