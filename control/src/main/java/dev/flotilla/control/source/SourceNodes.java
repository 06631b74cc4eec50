package dev.flotilla.control.source;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Program;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.LayoutRequest;
import dev.flotilla.proto.source.v1.BackupSourceGrpc;
import dev.flotilla.proto.source.v1.BackupSourceGrpc.BackupSourceBlockingStub;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Manages a backup client's connections to the nodes, and polls the nodes to discover the cluster's
 * members and the locations of their replicas. Unlike a {@code ClusterMonitor}'s, a poll does not
 * wait for a silent node, because the archive must keep up with the log meanwhile. Thread-safe.
 */
final class SourceNodes implements AutoCloseable {
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(3);

  /** How long a poll waits for slower nodes after the first response. Each retry adds as much. */
  private static final Duration STRAGGLER_WAIT = Duration.ofMillis(300);

  /**
   * The kinds of read, each with its own limit of concurrent calls per node. A node rejects more
   * than 16 concurrent calls, and a slow checkpoint transfer must not block log reads.
   */
  enum ReadKind {
    LOG(8),

    /** Four reads of one megabyte each fill the connection's flow-control window. */
    CHECKPOINT(4);

    final int maxConcurrentReads;

    ReadKind(int maxConcurrentReads) {
      this.maxConcurrentReads = maxConcurrentReads;
    }
  }

  private record LimiterKey(String address, ReadKind kind) {}

  private record Reply(TopologySnapshot.@Nullable Answer answer, Status status) {}

  private final String clusterId;
  private final List<String> seeds;
  private final NodeChannels channels;
  private final Map<LimiterKey, Semaphore> limiters = new ConcurrentHashMap<>();
  private volatile Set<String> discoveredAddresses = Set.of();
  private volatile @Nullable TopologySnapshot cachedTopology;

  SourceNodes(String clusterId, Collection<String> seeds, Network network) {
    this.clusterId = clusterId;
    this.seeds = List.copyOf(seeds);
    this.channels = new NodeChannels(network);
  }

  BackupSourceBlockingStub stub(String address, Duration timeout) {
    return BackupSourceGrpc.newBlockingStub(channels.channelTo(address)).withDeadlineAfter(timeout);
  }

  /** Runs a read once the node's concurrency limit allows it. The timeout starts only then. */
  <T> T read(
      String address, ReadKind kind, Duration timeout, Function<BackupSourceBlockingStub, T> call)
      throws InterruptedException {
    Semaphore limiter =
        limiters.computeIfAbsent(
            new LimiterKey(address, kind), _ -> new Semaphore(kind.maxConcurrentReads, true));
    limiter.acquire();
    try {
      return call.apply(stub(address, timeout));
    } finally {
      limiter.release();
    }
  }

  /** Returns the cached topology for a call's first attempt, and polls again for each retry. */
  TopologySnapshot topology(int attempt) throws InterruptedException {
    TopologySnapshot cached = cachedTopology;
    return cached == null || attempt > 0 ? pollTopology(attempt) : cached;
  }

  void invalidateTopology() {
    cachedTopology = null;
  }

  /**
   * Polls all nodes, including newly discovered ones, and caches the result. Throws {@link
   * StatusRuntimeException} if no node responds.
   */
  TopologySnapshot pollTopology(int attempt) throws InterruptedException {
    Set<String> polled = addresses();
    TopologySnapshot topology = pollTopology(polled, attempt);
    if (!polled.containsAll(discoveredAddresses)) {
      topology = pollTopology(addresses(), attempt);
    }
    cachedTopology = topology;
    return topology;
  }

  private Set<String> addresses() {
    Set<String> addresses = new TreeSet<>(seeds);
    addresses.addAll(discoveredAddresses);
    return addresses;
  }

  private TopologySnapshot pollTopology(Set<String> addresses, int attempt)
      throws InterruptedException {
    BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
    addresses.forEach(address -> Thread.startVirtualThread(() -> replies.add(queryNode(address))));
    SortedMap<Integer, TopologySnapshot.Answer> answers = new TreeMap<>();
    List<Status> failures = new ArrayList<>();
    long endNanos = System.nanoTime() + 3 * POLL_TIMEOUT.toNanos();
    for (int i = 0; i < addresses.size(); i++) {
      Reply reply = replies.poll(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (reply == null) {
        break;
      }
      TopologySnapshot.Answer answer = reply.answer();
      if (answer == null) {
        failures.add(reply.status());
        continue;
      }
      if (answers.isEmpty()) {
        endNanos = System.nanoTime() + (attempt + 1) * STRAGGLER_WAIT.toNanos();
      }
      answers.putIfAbsent(answer.status().getNode(), answer);
    }
    if (answers.isEmpty()) {
      throw failures.stream()
          .filter(failure -> failure.getCode() != Status.Code.UNAVAILABLE)
          .findFirst()
          .or(() -> failures.stream().findFirst())
          .orElse(Status.UNAVAILABLE.withDescription("no node answers"))
          .asRuntimeException();
    }
    TopologySnapshot topology = new TopologySnapshot(List.copyOf(answers.values()));
    discoveredAddresses = addressesIn(topology.layout());
    return topology;
  }

  private static Set<String> addressesIn(ClusterLayout layout) {
    Set<String> addresses = new TreeSet<>();
    layout.getGroupsList().stream()
        .flatMap(group -> group.getMembers().getMembersList().stream())
        .forEach(member -> addresses.add(member.getAddress()));
    addresses.remove("");
    return addresses;
  }

  private Reply queryNode(String address) {
    try {
      ManagedChannel channel = channels.channelTo(address);
      ClusterLayout layout =
          ClientGrpc.newBlockingStub(channel)
              .withDeadlineAfter(POLL_TIMEOUT)
              .layout(LayoutRequest.getDefaultInstance());
      if (!layout.getClusterId().equals(clusterId)) {
        return new Reply(
            null,
            Status.FAILED_PRECONDITION.withDescription(
                "%s belongs to the cluster %s, not %s"
                    .formatted(address, layout.getClusterId(), clusterId)));
      }
      StatusRequest request =
          StatusRequest.newBuilder()
              .setCaller(Program.newBuilder().setNewestLevel(Levels.NEWEST))
              .build();
      NodeStatus status =
          AdminGrpc.newBlockingStub(channel).withDeadlineAfter(POLL_TIMEOUT).status(request);
      return new Reply(new TopologySnapshot.Answer(address, status, layout), Status.OK);
    } catch (StatusRuntimeException e) {
      Throwable cause = e.getStatus().getCause();
      String why = cause == null ? e.getStatus().getDescription() : cause.getMessage();
      return new Reply(null, e.getStatus().withDescription(address + ": " + why));
    }
  }

  @Override
  public void close() {
    channels.close();
  }
}
