package dev.flotilla.balancer.load;

import dev.flotilla.control.load.NearlyFullLimits;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * How much of one of a balancer's limits is in use.
 *
 * @param caller the user or address that is known to hold the most, or empty if none is
 * @param callerMax how much that caller may hold
 */
public record LimitUse(long used, long max, String caller, long callerUsed, long callerMax) {
  /** Returns the use of a limit whose holders are unknown. */
  public static LimitUse of(long used, long max) {
    return new LimitUse(used, max, "", 0, max);
  }

  /** Returns the use of a limit. Of callers that hold equally much, the last by name is chosen. */
  public static LimitUse of(
      long used, long max, Map<String, ? extends Number> byCaller, long callerMax) {
    String caller = "";
    long most = 0;
    for (var each : byCaller.entrySet()) {
      long held = each.getValue().longValue();
      if (held > most || (held > 0 && held == most && each.getKey().compareTo(caller) > 0)) {
        caller = each.getKey();
        most = held;
      }
    }
    return new LimitUse(used, max, caller, most, callerMax);
  }

  /** Returns the use of a port's connections. A proxy has no share, and may hold them all. */
  public static LimitUse ofConnections(
      Map<String, Integer> byAddress, int max, int addressMax, Set<String> proxies) {
    int used = byAddress.values().stream().mapToInt(Integer::intValue).sum();
    Map<String, Integer> direct = new HashMap<>(byAddress);
    direct.keySet().removeAll(proxies);
    LimitUse ofDirect = of(used, max, direct, addressMax);
    LimitUse ofAll = of(used, max, byAddress, max);
    boolean isProxyToBlame =
        proxies.contains(ofAll.caller) && ofAll.totalRatio() >= NearlyFullLimits.RATIO;
    return isProxyToBlame ? ofAll : ofDirect;
  }

  double totalRatio() {
    return used / (double) max;
  }

  /** Returns the used fraction of the limit or of the caller's share, whichever is larger. */
  double ratio() {
    return Math.max(totalRatio(), callerUsed / (double) callerMax);
  }
}
