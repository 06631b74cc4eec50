package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.BystanderCluster.Costs.SLOW_CPU;
import static dev.flotilla.simulation.BystanderCluster.Costs.USUAL;

import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.ListDueKeys;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.simulation.BystanderCluster;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.SimulatedBystander;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs that bound what a {@link SimulatedBystander} feels of the background work that Redis's
 * commands cause, and how long the work takes. Each throws a {@link Violation} if a bound is
 * exceeded.
 */
public final class RedisWorkRuns {
  private static final int PIPELINE_COMMANDS = 500;

  private final BystanderCluster cluster;
  private final SimulatedRedisPort port;

  private RedisWorkRuns(long seed, Costs costs) {
    cluster = new BystanderCluster(seed, _ -> costs);
    port =
        new SimulatedRedisPort(
            cluster.world,
            cluster.world.balancers().getFirst().process(),
            KvSettings.DEFAULT.maxValueBytes(),
            ValueSizes.INLINE,
            /* bypassesCache= */ false,
            SimulatedRedisPort.JobMode.ORDINARY_WITHOUT_FAULTS,
            new SplittableRandom(seed));
  }

  /**
   * Loads data with so many lines, and then runs the command and its cleanup beside a bystander.
   */
  public static SimulatedBystander besideBystander(
      long seed, Costs costs, int lines, IntFunction<String> line, String command) {
    RedisWorkRuns run = new RedisWorkRuns(seed, costs);
    run.callEach(lines, line);
    run.sendSmallCommands();
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.call(command);
    run.cluster.runFor(20 * BystanderCluster.MILLI); // until the replicas have applied the commit
    return bystander.stopWhen(() -> run.hasNoLocks() && run.cluster.isCleanedUp(), 50_000);
  }

  public static void deletedCollection(long seed) {
    RedisWorkRuns run = withLargeList(seed);
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.call("DEL {a}list");
    bystander.stopWhen(run.cluster::isCleanedUp, 3_500).requireMeanAndP99(1.5, 8);
  }

  /** A client fills and deletes lists faster than the ticks remove their pages. */
  public static void replacedCollections(long seed) {
    RedisWorkRuns run = new RedisWorkRuns(seed, SLOW_CPU);
    SimulatedBystander.runningIn(run.cluster, seed);
    for (int round = 0; round < 20; round++) {
      run.callEach(PIPELINE_COMMANDS, _ -> "RPUSH {a}list ~a ~b ~c ~d");
      run.call("DEL {a}list");
    }
    run.cluster.awaitWork(run.cluster::isCleanedUp, run.cluster.now(), 800);
  }

  public static void largeCopy(long seed) {
    RedisWorkRuns run = withLargeList(seed);
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.sendSmallCommands();
    run.cluster.requireNeverHeldBack(bytes ->
        Messages.parse(Command.parser(), bytes) instanceof Command step && step.hasResolve());
    run.call("COPY {a}list {a}copy");
    bystander.stopWhen(run::hasNoLocks, 2_000).requireMeanAndP99(4, 50);
  }

  /** The command has one key and few bytes, but changes thousands of pages. */
  public static void largeRemoval(long seed) {
    RedisWorkRuns run = new RedisWorkRuns(seed, SLOW_CPU);
    run.callEach(8_000, i -> "ZADD {a}set %d ~a%1$d %1$d ~b%1$d %1$d ~c%1$d".formatted(i));
    run.sendSmallCommands();
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.call("ZREMRANGEBYSCORE {a}set 0 3000");
    bystander.stopWhen(run::hasNoLocks, 7_000).requireMeanAndP99(14, 100);
  }

  public static void largeMset(long seed) {
    mset(seed, USUAL, /* keys= */ 17_000, /* limitMillis= */ 9_000).requireMeanAndP99(3, 25);
  }

  /** Even short steps delay the bystander here, so the command gets only its least share. */
  public static void largeMsetOnSlowCpu(long seed) {
    mset(seed, new Costs(40_000, 0), /* keys= */ 5_000, /* limitMillis= */ 11_000)
        .requireMeanAndP99(9, 90);
  }

  private static SimulatedBystander mset(long seed, Costs costs, int keys, long limitMillis) {
    RedisWorkRuns run = new RedisWorkRuns(seed, costs);
    run.sendSmallCommands();
    run.cluster.runFor(TimeUnit.MILLISECONDS.toNanos(300));
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.call(
        IntStream.range(0, keys)
            .mapToObj(i -> " {a}" + i + " v")
            .collect(Collectors.joining("", "MSET", "")));
    return bystander.stopWhen(run::hasNoLocks, limitMillis);
  }

  /** The balancer takes short steps only beside its own clients, and the bystander is not one. */
  private void sendSmallCommands() {
    port.connectLongLived(false)
        .sendForLastReply(
            List.of("INCR small"), _ -> cluster.world.afterMillis(20, this::sendSmallCommands));
  }

  private boolean hasNoLocks() {
    return cluster.world.groups().stream()
        .allMatch(group ->
            cluster.world.host(group).stateMachine(group) instanceof KvStateMachine machine
                && machine.stats().lockedKeys() == 0);
  }

  /** The list has 8 MB. Its records are pages, which cost more than small keys. */
  private static RedisWorkRuns withLargeList(long seed) {
    RedisWorkRuns run = new RedisWorkRuns(seed, SLOW_CPU);
    run.callEach(5_000, _ -> "RPUSH {a}list ~a ~b ~c ~d");
    return run;
  }

  public static void flush(long seed) {
    RedisWorkRuns run = new RedisWorkRuns(seed, new Costs(40_000, 0));
    run.callEach(6_000, i -> "SET {" + i / 20 + "}" + i + " v");
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.call("FLUSHDB");
    run.cluster.runUntil("the sweep begins", () -> !run.cluster.isCleanedUp());
    bystander.stopWhen(run.cluster::isCleanedUp, 9_000).requireMeanAndP99(1.6, 10);
  }

  /** The pages of a listing are short, and those after the first are paced. */
  public static void keys(long seed) {
    RedisWorkRuns run = new RedisWorkRuns(seed, SLOW_CPU);
    run.callEach(30_000, i -> "SET {a}" + i + " v");
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.call("KEYS *absent*");
    bystander.stopWhen(() -> true, 1_000).requireMeanAndP99(8, 20);
  }

  /** Hundreds of clients run a script on one counter, which it does not declare. */
  public static void scriptsOnUndeclaredKey(long seed) {
    RedisWorkRuns run = new RedisWorkRuns(seed, USUAL);
    String script = "redis.call('SET',ARGV[1],1)^return^redis.call('INCR','counter')";
    Set<String> replies = new HashSet<>();
    long startNanos = run.cluster.now();
    for (int i = 0; i < 200; i++) {
      run.port
          .connectLongLived(false)
          .sendForLastReply(List.of("EVAL " + script + " 0 seen:" + i), replies::add);
    }
    run.cluster.awaitWork(() -> replies.size() == 200, startNanos, /* limitMillis= */ 200);
    if (replies.stream().anyMatch(reply -> reply.startsWith("-"))) {
      throw new Violation("no request fails", replies.toString());
    }
  }

  public static void fieldExpiry(long seed) {
    RedisWorkRuns run = new RedisWorkRuns(seed, new Costs(30_000, 0));
    run.callEach(3_000, i -> "HSET {a}" + i + " kept v expiring v");
    run.callEach(3_000, i -> "HEXPIRE {a}" + i + " 3 FIELDS 1 expiring");
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.port.startReclaimingExpiredFields();
    bystander.stopWhen(run::hasNoExpiredFields, 2_500).requireMeanAndP99(1.6, 9);
  }

  private boolean hasNoExpiredFields() {
    byte[] query =
        Query.newBuilder().setDueKeys(ListDueKeys.newBuilder().setLimit(1)).build().toByteArray();
    long millis = HostClock.wallMillisAt(cluster.now());
    return cluster.world.groups().stream()
        .map(group -> cluster.world.host(group).stateMachine(group).query(query, millis))
        .map(result -> Protobufs.parse(QueryResult.parser(), result))
        .allMatch(result -> result.getDueKeys().getKeysCount() == 0);
  }

  private void callEach(int count, IntFunction<String> line) {
    for (int from = 0; from < count; from += PIPELINE_COMMANDS) {
      call(
          IntStream.range(from, Math.min(count, from + PIPELINE_COMMANDS))
              .mapToObj(line)
              .toArray(String[]::new));
    }
  }

  private void call(String... lines) {
    List<String> replies = new ArrayList<>();
    port.connectLongLived(false).sendForLastReply(List.of(lines), replies::add);
    cluster.runUntil("the commands are answered", () -> !replies.isEmpty());
    if (replies.getFirst().startsWith("-")) {
      throw new Violation("no request fails", replies.getFirst());
    }
  }
}
