package dev.flotilla.raft.transport;

import dev.flotilla.common.task.Tasks;
import dev.flotilla.proto.admin.v1.BalancerStatus;
import dev.flotilla.proto.admin.v1.Program;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.health.v1.FailingTask;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Discovers a cluster's balancers from their status requests, which each sends to every node at
 * least every five seconds. This class also keeps the failing background tasks that balancers and a
 * local cluster's supervisor ({@code flotilla up}) report in such requests. Thread-safe.
 */
public final class RecentBalancers {
  /** A balancer that has stopped is listed for this long. */
  public static final long RETENTION_NANOS = TimeUnit.SECONDS.toNanos(12);

  static final int MAX_BALANCERS = 64;
  private static final int MAX_VERSION_CHARS = 40;

  private record LastSeen(BalancerStatus balancer, long nanos) {}

  private final LongSupplier nanoTime;
  private List<FailingTask> supervisorFailures = List.of();
  private long supervisorNanos;

  /** The balancers by address, least recently seen first. */
  private final SequencedMap<String, LastSeen> seen = new LinkedHashMap<>();

  RecentBalancers(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records a request's sender and failing tasks. */
  synchronized void onStatusRequest(String address, StatusRequest request) {
    if (!request.getCaller().getBalancer() && request.getFailingTasksCount() > 0) {
      supervisorFailures = Tasks.sanitize(request.getFailingTasksList());
      supervisorNanos = nanoTime.getAsLong();
    }
    Program caller = request.getCaller();
    if (!caller.getBalancer()) {
      return;
    }
    String version = caller.getVersion();
    BalancerStatus.Builder balancer =
        BalancerStatus.newBuilder()
            .setAddress(address)
            .addAllFailingTasks(Tasks.sanitize(request.getFailingTasksList()));
    balancer
        .getProgramBuilder()
        .setVersion(version.substring(0, Math.min(version.length(), MAX_VERSION_CHARS)))
        .setNewestLevel(caller.getNewestLevel())
        .setBalancer(true);
    seen.putLast(address, new LastSeen(balancer.build(), nanoTime.getAsLong()));
    if (seen.size() > MAX_BALANCERS) {
      seen.pollFirstEntry();
    }
  }

  synchronized List<BalancerStatus> list() {
    long now = nanoTime.getAsLong();
    seen.values().removeIf(each -> now - each.nanos() > RETENTION_NANOS);
    return seen.values().stream().map(LastSeen::balancer).toList();
  }

  synchronized List<FailingTask> failingTasksOfSupervisor() {
    return nanoTime.getAsLong() - supervisorNanos > RETENTION_NANOS
        ? List.of()
        : supervisorFailures;
  }
}
