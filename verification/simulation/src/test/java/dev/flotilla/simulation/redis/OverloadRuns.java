package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.BystanderCluster.MILLI;

import dev.flotilla.common.admission.Presence;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.simulation.BystanderCluster;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs in which Redis's clients overload a cluster whose work costs time. Each prints its figures,
 * and throws a {@link Violation} if a bound is exceeded. Every command increments a new key, so its
 * effect can be seen.
 */
public final class OverloadRuns {
  private static final long SECOND = 1_000 * MILLI;
  private static final long TIMEOUT_NANOS = 250 * MILLI;

  private final BystanderCluster cluster;
  private final SimulatedRedisPort port;
  private final List<Call> calls = new ArrayList<>();
  private int keys;
  private String command = "INCR %s";

  /** One command, whose reply is empty until it has arrived. */
  private final class Call {
    final String key = "key:" + ++keys;
    final long sentNanos = cluster.now();
    long latencyNanos = Long.MAX_VALUE;
    String reply = "";

    boolean succeeded() {
      return reply.equals("1");
    }
  }

  private OverloadRuns(long seed, long recordNanos) {
    cluster = new BystanderCluster(seed, _ -> new Costs(recordNanos, 0));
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
   * Clients that give up after 250 ms send three times the capacity for ten seconds. Two other
   * programs use the same address: one is patient, and one sends and closes.
   */
  public static void tripledLoad(long seed) {
    OverloadRuns run = new OverloadRuns(seed, 100_000);
    List<Call> atCapacity = run.closedLoop("app", 100, 2 * SECOND);
    run.cluster.runFor(3 * SECOND);
    long capacity = atCapacity.size() / 2;

    List<Call> impatient = run.openLoop(3 * capacity, 10 * SECOND, run::giveUpLater);
    List<Call> patient = run.openLoop(50, 10 * SECOND, _ -> {});
    List<Call> closing = run.openLoop(50, 10 * SECOND, c -> c.hangUp(Presence.SENT_AND_CLOSED));
    run.cluster.runFor(11 * SECOND);
    List<Call> afterwards = run.openLoop(100, SECOND, _ -> {});
    run.cluster.runFor(2 * SECOND);

    long inTime =
        impatient.stream().filter(c -> c.succeeded() && c.latencyNanos < TIMEOUT_NANOS).count();
    long percent = 100 * inTime / (10 * capacity);
    System.out.println("  the goodput: " + percent + " % of the capacity");
    require(percent >= 55, "the goodput is " + percent + " % of the capacity");
    requireLatency("the patient program", patient, 100, 1_000);
    requireLatency("the program that closes", closing, 100, 2_000);
    requireLatency("a client after the overload", afterwards, 100, 20);
    run.requireRefusalsWithoutEffect();
  }

  /** Each of the clients would wait for longer than a command's timeout. */
  public static void patientCrowd(long seed) {
    OverloadRuns run = new OverloadRuns(seed, 250_000);
    List<Call> crowd = run.closedLoop("crowd", 4_000, 8 * SECOND);
    run.cluster.runFor(3 * SECOND);
    List<Call> other = run.closedLoop("other", 1, 4 * SECOND);
    run.cluster.runUntil("all are answered", run.port::isIdle);
    run.cluster.runFor(SECOND);
    requireLatency("the crowd", crowd, 100, 15_000);
    requireLatency("another caller", other, 50, 1_000);
  }

  /** The commands for a dead group fail in the usual time, and cost the balancer few attempts. */
  public static void crowdAtDeadGroup(long seed) {
    // The writes need no read, so each of their attempts runs before it fails.
    for (String command :
        List.of(
            "MSET {a}%s 1",
            "SET {a}%s 1", "EVAL redis.call('SET',ARGV[1],1) 0 {a}%s", "GET {a}%s")) {
      new OverloadRuns(seed, 50_000).floodDeadGroup(command);
    }
  }

  private void floodDeadGroup(String template) {
    command = template;
    openLoop(1, SECOND, _ -> {});
    cluster.runFor(SECOND);
    IntStream.rangeClosed(1, 3).forEach(node -> cluster.world.host(node).pause(40 * SECOND));
    openLoop(20, 3 * SECOND, _ -> {}); // opens the circuit breaker
    cluster.runFor(7 * SECOND);
    long before = port.batchRuns();
    List<Call> few = openLoop(100, SECOND, _ -> {});
    cluster.runFor(8 * SECOND);
    long each = (port.batchRuns() - before) / few.size();
    require(each < 10, "a command for a dead group has run " + each + " times");

    List<Call> crowd = openLoop(1_000, 3 * SECOND, _ -> {});
    cluster.runFor(3 * SECOND);
    int waiting = port.admission.backlog().requests();
    require(
        waiting >= 2_000,
        "only %d of '%s' wait at no cost in the queue".formatted(waiting, command));

    List<Call> burst = openLoop(20_000, SECOND / 10, _ -> {});
    long endedTogether = mostBatchesEndedAtOnce(8 * SECOND);
    require(endedTogether <= 150, endedTogether + " errors have held the event loop together");
    // A command that becomes the breaker's probe just before its deadline waits for two timeouts.
    require(
        Stream.of(few, crowd, burst)
            .flatMap(List::stream)
            .allMatch(call -> call.latencyNanos < 6_500 * MILLI),
        "an error is late");
  }

  private long mostBatchesEndedAtOnce(long nanos) {
    long most = 0;
    long endNanos = cluster.now() + nanos;
    for (long before = port.endedBatches;
        cluster.world.timeline().step(endNanos);
        before = port.endedBatches) {
      most = Math.max(most, port.endedBatches - before);
    }
    return most;
  }

  /** One connection sends long pipelines, first beside a bystander and then alone. */
  public static void bulkLoad(long seed) {
    OverloadRuns run = new OverloadRuns(seed, 50_000);
    long[] pipelines = {0};
    run.sendPipelines(run.port.connectLongLived(false), pipelines);
    run.cluster.runFor(SECOND);
    List<Call> bystander = run.openLoop(200, 4 * SECOND, _ -> {});
    run.cluster.runFor(4 * SECOND);
    long beside = pipelines[0];
    run.cluster.runFor(2 * SECOND);
    long entries = run.cluster.world.leaderStatus(1).lastIndex();
    long before = pipelines[0];
    run.cluster.runFor(2 * SECOND);
    entries = run.cluster.world.leaderStatus(1).lastIndex() - entries;

    System.out.println("  pipelines beside the bystander: " + beside);
    requireLatency("the bystander", bystander, 75, 70);
    require(beside >= 10, "the bulk load has sent only " + beside + " pipelines");
    long entriesEach = entries / (pipelines[0] - before);
    require(entriesEach <= 6, "alone, a pipeline takes " + entriesEach + " log entries");
  }

  private void sendPipelines(SimulatedRedisPort.Connection connection, long[] count) {
    List<String> lines = Stream.generate(() -> "SET bulk:" + ++keys + " x").limit(512).toList();
    connection.send(
        lines,
        lines.size(),
        0,
        replies -> {
          require(replies.stream().map(RedisText::of).allMatch("OK"::equals), "a write failed");
          count[0]++;
          sendPipelines(connection, count);
        });
  }

  private void giveUpLater(SimulatedRedisPort.Connection connection) {
    cluster.world.timeline().after(TIMEOUT_NANOS, () -> connection.hangUp(Presence.GAVE_UP));
  }

  private Call send(SimulatedRedisPort.Connection connection, Runnable then) {
    Call call = new Call();
    calls.add(call);
    connection.send(
        List.of(command.formatted(call.key)),
        1,
        0,
        replies -> {
          call.reply = RedisText.of(replies.getFirst());
          call.latencyNanos = cluster.now() - call.sentNanos;
          then.run();
        });
    return call;
  }

  /** Sends commands at a fixed rate, each on a new connection. */
  private List<Call> openLoop(
      long perSecond, long nanos, Consumer<SimulatedRedisPort.Connection> afterSending) {
    List<Call> sent = new ArrayList<>();
    for (long i = 0; i < perSecond * nanos / SECOND; i++) {
      Runnable sendOne =
          () -> {
            SimulatedRedisPort.Connection connection = port.connectLongLived(false);
            sent.add(send(connection, () -> {}));
            afterSending.accept(connection);
          };
      cluster.world.timeline().after(i * SECOND / perSecond, sendOne);
    }
    return sent;
  }

  private List<Call> closedLoop(String caller, int clients, long nanos) {
    List<Call> sent = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      SimulatedRedisPort.Connection connection = port.connectLongLived(false);
      connection.caller = caller;
      keepSending(connection, cluster.now() + nanos, sent);
    }
    return sent;
  }

  private void keepSending(SimulatedRedisPort.Connection connection, long until, List<Call> sent) {
    if (cluster.now() < until) {
      sent.add(send(connection, () -> keepSending(connection, until, sent)));
    }
  }

  private void requireRefusalsWithoutEffect() {
    long refused = calls.stream().filter(call -> call.reply.startsWith("-TRYAGAIN")).count();
    long succeeded = calls.stream().filter(Call::succeeded).count();
    require(refused > 0, "no command was refused");
    require(refused + succeeded == calls.size(), "some commands have an unknown outcome");
    long stored = cluster.storedKeys();
    require(stored == succeeded, stored + " keys exist after " + succeeded + " successes");
  }

  private static void requireLatency(String who, List<Call> sent, int percentile, long maxMillis) {
    for (Call call : sent) {
      require(call.succeeded(), who + " got the reply '" + call.reply + "'");
    }
    long[] sorted = sent.stream().mapToLong(call -> call.latencyNanos).sorted().toArray();
    long millis = sorted[(sorted.length - 1) * percentile / 100] / MILLI;
    System.out.printf(
        "  p50 and p99 of %s: %d and %d ms%n",
        who, sorted[sorted.length / 2] / MILLI, sorted[(sorted.length - 1) * 99 / 100] / MILLI);
    require(millis <= maxMillis, "p%d of %s is %d ms".formatted(percentile, who, millis));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("a busy cluster is slow, not broken", otherwise);
    }
  }
}
