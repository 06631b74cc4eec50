package dev.flotilla.control.cluster;

import static dev.flotilla.control.load.NearlyFullLimits.HTTP_CONNECTIONS;
import static dev.flotilla.control.load.NearlyFullLimits.MEMORY;
import static dev.flotilla.control.load.NearlyFullLimits.QUEUE;
import static dev.flotilla.control.load.NearlyFullLimits.RATIO;
import static dev.flotilla.control.load.NearlyFullLimits.REDIS_CONNECTIONS;
import static dev.flotilla.control.load.NearlyFullLimits.WAITING;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.proto.load.v1.NearlyFullLimit;
import java.util.List;
import java.util.Locale;

/**
 * Warns of the balancers' limits that are nearly full. The text omits the present use, so that it
 * is stable and the findings of several balancers can be merged.
 */
final class NearlyFullFindings {
  private static final String MORE_HEAP = "raise the balancer's -Xmx in FLOTILLA_JAVA_OPTS";
  private static final String SPREAD = "spread the clients over more balancers";

  private NearlyFullFindings() {}

  static List<Finding> of(ClusterView view) {
    return view.nearlyFull().stream().map(NearlyFullFindings::warning).toList();
  }

  private static Finding warning(NearlyFullLimit limit) {
    return new Finding(
        Severity.WARN,
        List.of(),
        List.of(limit.getBalancer()),
        Phrase.plain(cause(limit).replaceAll("\\p{C}", "?")),
        Phrase.plain(remedy(limit)),
        List.of(),
        Runbook.LIMIT_NEARLY_FULL,
        limit.getSinceMillis());
  }

  private static String cause(NearlyFullLimit limit) {
    String part = "at least " + Math.round(100 * RATIO) + " % of ";
    String caller = limit.getCaller();
    if (limit.getLimit().equals(QUEUE)) {
      return "the cluster is overloaded"
          + (caller.isEmpty() ? "" : ", mostly by " + caller)
          + ": requests wait for "
          + (limit.getGroups().isEmpty() ? "the balancer" : limit.getGroups());
    }
    if (limit.getIsShare()) {
      return caller + " holds " + part + "one caller's limit of " + amount(limit);
    }
    String cause = part + "the limit of " + amount(limit) + " is in use";
    return caller.isEmpty() ? cause : cause + ", and the largest known caller is " + caller;
  }

  private static String amount(NearlyFullLimit limit) {
    String name = limit.getLimit();
    if (name.startsWith(MEMORY)) {
      return (limit.getMax() >> 20)
          + " MiB in the memory account "
          + name.substring(MEMORY.length());
    }
    String unit =
        switch (name) {
          case WAITING -> "watches and waiting calls";
          case HTTP_CONNECTIONS -> "HTTP connections";
          case REDIS_CONNECTIONS -> "Redis connections";
          default -> name; // a limit of a newer release
        };
    return String.format(Locale.ROOT, "%,d %s", limit.getMax(), unit);
  }

  private static String remedy(NearlyFullLimit limit) {
    String orProxy = limit.getIsShare() ? "list a proxy in balancer.proxies, or " : "or ";
    return switch (limit.getLimit()) {
      case QUEUE ->
          "send less, or "
              + (limit.getGroups().isEmpty() ? SPREAD : "add nodes and groups; see flotilla top");
      case WAITING -> "close those that are not needed, or " + SPREAD;
      case HTTP_CONNECTIONS -> "close idle connections, " + orProxy + SPREAD;
      case REDIS_CONNECTIONS ->
          "close idle connections, " + orProxy + "raise limits.redis-connections";
      case MEMORY + "watches", MEMORY + "subscriptions" ->
          "close those that are not needed, or " + MORE_HEAP;
      case MEMORY + "requests", MEMORY + "operations", MEMORY + "commands", MEMORY + "large" ->
          "send fewer or smaller requests at once, or " + MORE_HEAP;
      case MEMORY + "events", MEMORY + "overdraft", MEMORY + "sockets", MEMORY + "grpc" ->
          "stop the clients that read slowly, or " + SPREAD;
      case MEMORY + "ranges" -> "read etcd's ranges in pages, or " + SPREAD;
      default -> SPREAD;
    };
  }
}
