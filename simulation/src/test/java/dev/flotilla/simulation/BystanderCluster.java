package dev.flotilla.simulation;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RunObserver;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import dev.flotilla.slot.Slots;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Three nodes whose work {@linkplain WorkCosts costs time}, each with one thread for its state
 * machines. Node n leads group n. A <i>bystander</i> is a small application that has nothing to do
 * with the other work.
 */
public final class BystanderCluster {
  public static final long MILLI = 1_000_000;
  private static final List<Integer> IDS = List.of(1, 2, 3);
  private static final int CACHE_BYTES = 256 << 10;

  public final World world;
  private final List<Long> latencies = new ArrayList<>();
  private final IntFunction<Costs> costs;
  private boolean isBystanderActive;

  public record Costs(long recordNanos, long diskReadNanos) {}

  public BystanderCluster(long seed, IntFunction<Costs> costsByNode) {
    this(seed, costsByNode, Levels.NEWEST);
  }

  /** Creates a cluster whose balancer knows of the given feature level. */
  public BystanderCluster(long seed, IntFunction<Costs> costsByNode, int level) {
    costs = costsByNode;
    SortedMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    IDS.forEach(group -> groups.put(group, new TreeSet<>(IDS)));
    ClusterPlan plan =
        new ClusterPlan(
            new Topology(IDS.size(), groups, 1),
            RaftOptions.DEFAULT,
            new WalOptions(2 << 20),
            NodeOptions.Limits.DEFAULT,
            SnapshotExchange.Options.DEFAULT,
            /* driftPerMillion= */ 0,
            /* maxWakeDelayNanos= */ 50_000,
            /* restartMillis= */ 1_000);
    world = new World(seed, plan, this::open, _ -> ignoringObserver());
    world.hosts().forEach(Host::start);
    world.balancers().getFirst().router().learnLevel(level);
    IDS.forEach(this::placeLeader);
  }

  /**
   * The invariant checker is left out, because its audits would read all keys through the caches.
   */
  private static RunObserver ignoringObserver() {
    InvocationHandler ignore =
        (_, method, arguments) ->
            switch (method.getName()) {
              case "withChecks" -> arguments[2];
              case "onReadArrival" -> new RunObserver.ReadArrival(0, 0, 0, 0);
              case "onRollCall" -> (Consumer<Reply>) _ -> {};
              default -> null;
            };
    return (RunObserver)
        Proxy.newProxyInstance(
            RunObserver.class.getClassLoader(), new Class<?>[] {RunObserver.class}, ignore);
  }

  private StateMachine open(Host host, int group, String directory) {
    Costs cost = costs.apply(host.id());
    return new KvStateMachine(
        new WorkCosts(host, cost.recordNanos, cost.diskReadNanos)
            .engine(
                new InMemoryEngine(host.disk(), directory),
                Runnable::run,
                CACHE_BYTES,
                KvStateMachine.SCANNED_PREFIX),
        new KvOptions(
            1, world.topology().slots().ranges(group), KvSettings.DEFAULT, () -> Levels.NEWEST));
  }

  private void placeLeader(int group) {
    runUntil("the group has its slots", () -> isServing(group));
    var _ =
        world
            .leader(group)
            .runtime()
            .transferLeadership(
                TransferLeadershipRequest.newBuilder().setGroup(group).setTarget(group).build());
    runUntil("the leader has moved", () -> isServing(group) && world.leader(group).id() == group);
  }

  private boolean isServing(int group) {
    return world.leader(group) != null
        && world.hosts().stream()
            .allMatch(host -> host.stateMachine(group).outOfService().isEmpty());
  }

  public long now() {
    return world.timeline().nowNanos();
  }

  /** Returns so many keys with this prefix, of the chosen groups. */
  List<ByteString> keys(String prefix, int count, IntPredicate groups) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> ByteString.copyFromUtf8(prefix + i))
        .filter(key -> groups.test(world.topology().slots().groupOf(Slots.of(key))))
        .limit(count)
        .toList();
  }

  /** Returns the number of keys on the replica that has the most, summed over the groups. */
  public long storedKeys() {
    return IDS.stream()
        .mapToLong(group ->
            world.hosts().stream()
                .mapToLong(host -> host.stateMachine(group).size().keys())
                .max()
                .orElseThrow())
        .sum();
  }

  static KvRequest.Write put(ByteString key, long expiresAtMillis) {
    Put.Builder put = Put.newBuilder().setKey(key).setValue(ByteString.copyFrom(new byte[100]));
    return new KvRequest.Write(
        Command.newBuilder().setPut(put.setExpiresAtMillis(expiresAtMillis)));
  }

  static KvRequest get(ByteString key) {
    return KvRequest.Read.ofValue(key.toByteArray(), 1_000, KvRequest.Consistency.LINEARIZABLE);
  }

  void load(List<ByteString> keys, long expiresAtMillis) {
    for (int from = 0; from < keys.size(); from += 100) {
      List<KvRequest.Write> puts =
          keys.subList(from, Math.min(keys.size(), from + 100)).stream()
              .map(key -> put(key, expiresAtMillis))
              .toList();
      List<CompletableFuture<KvAnswer>> answers =
          world.balancers().getFirst().router().executeAll(puts, CallOptions.DEFAULT);
      runUntil("the keys are written", () -> answers.stream().allMatch(CompletableFuture::isDone));
      answers.forEach(answer -> requireSuccess(answer.join()));
    }
  }

  private void requireSuccess(KvAnswer answer) {
    if (answer instanceof KvAnswer.Failed failed) {
      world.report(new Violation("no request fails", failed.toString()));
    }
  }

  private void send(KvRequest request, Runnable then) {
    var _ =
        world
            .balancers()
            .getFirst()
            .router()
            .execute(request, CallOptions.DEFAULT)
            .thenAccept(this::requireSuccess)
            .thenRun(then);
  }

  /** Sends a request every two milliseconds, whether or not the earlier ones are answered. */
  void startBystander(Supplier<KvRequest> requests) {
    isBystanderActive = true;
    sendBystanderRequests(requests);
  }

  private void sendBystanderRequests(Supplier<KvRequest> requests) {
    if (isBystanderActive) {
      long sentNanos = now();
      send(requests.get(), () -> latencies.add(now() - sentNanos));
      world.timeline().after(2 * MILLI, () -> sendBystanderRequests(requests));
    }
  }

  /** Stops the bystander, and returns a percentile of its latencies. */
  long stopBystander(int percentile) {
    isBystanderActive = false;
    runFor(1_000 * MILLI);
    latencies.sort(null);
    return latencies.get(latencies.size() * percentile / 100);
  }

  /** Starts clients that each send their next request after a reply; returns a count of replies. */
  long[] startClients(int clients, long untilNanos, Supplier<KvRequest> requests) {
    long[] replies = {0};
    for (int i = 0; i < clients; i++) {
      keepSending(untilNanos, requests, replies);
    }
    return replies;
  }

  private void keepSending(long untilNanos, Supplier<KvRequest> requests, long[] replies) {
    if (now() < untilNanos) {
      send(
          requests.get(),
          () -> {
            replies[0]++;
            keepSending(untilNanos, requests, replies);
          });
    }
  }

  public void runFor(long nanos) {
    long until = now() + nanos;
    world.timeline().at(until, () -> {});
    runUntil("the time has passed", () -> now() >= until);
  }

  public void runUntil(String goal, BooleanSupplier isReached) {
    long deadline = now() + 60_000 * MILLI;
    while (!isReached.getAsBoolean()) {
      if (!world.timeline().step(deadline)) {
        throw new Violation("maintenance ends", "timed out waiting until " + goal);
      }
      if (world.violation() != null) {
        throw world.violation();
      }
    }
  }
}
