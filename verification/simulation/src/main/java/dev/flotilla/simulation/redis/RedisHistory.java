package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends steps (commands, MULTIs and scripts) on a few keys, and records their replies. Clients
 * switch to other keys before the history becomes too expensive to check.
 */
final class RedisHistory {
  private static final int MAX_STEPS = 80;

  /** The limit on steps that are in flight or have an unknown outcome. */
  private static final int MAX_PENDING = 9;

  /** A mark lasts ten minutes, so within a run only a jump of the clocks can end it. */
  private static final long MARK_ENDING_JUMP_MILLIS = 540_000;

  /**
   * A WATCH that has succeeded.
   *
   * @param name its entry in {@link RedisModel#unchanged}
   * @param mayLackMark whether its balancer has failed to store a mark meanwhile
   */
  record Watch(SimulatedRedisPort.Connection connection, String name, boolean mayLackMark) {}

  private final World world;
  private final List<SentStep> steps = new ArrayList<>();

  RedisHistory(World world) {
    this.world = world;
  }

  boolean isFull() {
    return steps.size() >= MAX_STEPS
        || steps.stream().filter(sent -> sent.reply == null && !sent.refused).count()
            >= MAX_PENDING;
  }

  private long now() {
    return world.timeline().nowNanos();
  }

  /** Sends a pipeline, and passes on its steps once it has its replies or the connection breaks. */
  void send(
      SimulatedRedisPort.Connection connection,
      List<RedisStep> pipeline,
      Consumer<List<SentStep>> done) {
    List<SentStep> sent = new ArrayList<>();
    pipeline.forEach(
        step -> sent.add(new SentStep(step, now(), connection.port(), List.copyOf(sent))));
    steps.addAll(sent);
    List<String> lines = pipeline.stream().flatMap(step -> step.lines().stream()).toList();
    connection.send(
        lines,
        received -> {
          List<String> replies = received.stream().map(RedisText::of).toList();
          world.trace().event(0, "redis", lines.size(), replies.size(), replies.hashCode());
          int end = 0;
          boolean refused = false;
          for (SentStep step : sent) {
            end += step.step.lines().size();
            if (end <= replies.size()) {
              String reply = replies.get(end - 1);
              step.blockedNanos = connection.blockedNanos.getOrDefault(end - 1, SentStep.NEVER);
              recordReply(step, reply);
              if (refused && !step.refused) {
                throw new Violation(
                    "nothing takes effect behind a refused command", lines + " gave " + replies);
              }
              refused |= step.refused && !reply.startsWith("-OOM");
            }
          }
          done.accept(sent);
        });
  }

  /** Sends a WATCH followed by other steps, and passes on the watch, or null if it has failed. */
  void watch(
      SimulatedRedisPort.Connection connection,
      String key,
      List<RedisStep> following,
      Consumer<@Nullable Watch> done) {
    String name = "watch " + steps.size();
    RedisStep step =
        RedisStep.write(
            "WATCH " + key,
            model -> {
              model.unchanged().put(name, key);
              return "OK";
            });
    long failedMarks = connection.port().failedMarks;
    send(
        connection,
        Stream.concat(Stream.of(step), following.stream()).toList(),
        sent -> {
          // No EXEC follows a WATCH without a reply, so its outcome does not matter.
          sent.getFirst().refused = sent.getFirst().reply == null;
          boolean mayLackMark = connection.port().failedMarks != failedMarks;
          done.accept(sent.getFirst().refused ? null : new Watch(connection, name, mayLackMark));
        });
  }

  /**
   * Sends a MULTI, which must be aborted exactly if the watched key has been written since. Only a
   * mark that is missing or has expired excuses another abort.
   */
  void exec(Watch watch, List<RedisStep> commands, Runnable done) {
    RedisStep multi = RedisStepGenerator.multi(commands);
    RedisStep step =
        new RedisStep(
            RedisStep.Kind.WRITE,
            multi.lines(),
            model ->
                model.unchanged().remove(watch.name) == null ? null : multi.effect().apply(model));
    send(
        watch.connection,
        List.of(step),
        sent -> {
          if ("null".equals(sent.getFirst().reply)) {
            world.coverage().hit(CoverageMark.REDIS_WATCH_BROKEN);
            sent.getFirst().refused = watch.mayLackMark || mayMarksHaveExpired();
          }
          done.run();
        });
  }

  private boolean mayMarksHaveExpired() {
    long limitMillis = HostClock.wallMillisAt(now()) + MARK_ENDING_JUMP_MILLIS;
    return world.hosts().stream()
        .flatMap(host -> world.groups().stream().map(host::stateMachine))
        .anyMatch(machine -> machine != null && machine.clockMillis() > limitMillis);
  }

  private void recordReply(SentStep step, String reply) {
    if (reply.startsWith("-TIMEOUT")) {
      world.coverage().hit(CoverageMark.REDIS_TIMEOUT);
      step.timedOutNanos = now();
    } else if (Stream.of("-TRYAGAIN", "-LOADING", "-EXECABORT", "-OOM")
        .anyMatch(reply::startsWith)) {
      world.coverage().hit(CoverageMark.REDIS_REFUSED);
      step.refused = true;
    } else {
      step.reply = RedisText.withSortedListings(reply);
      step.endedNanos = now();
    }
  }

  /** Adds a change that no client has sent, and that may happen from the given time on. */
  void allow(RedisStep change, long fromNanos) {
    steps.add(new SentStep(change, fromNanos, null, List.of()));
  }

  /**
   * Records, as a read, that all keys had these contents at one instant between the two times.
   *
   * @param where the label that stands for the read's command in the history
   */
  void recordSnapshot(String where, RedisModel contents, long beganNanos, long endedNanos) {
    SentStep sent =
        new SentStep(RedisStep.read(where, RedisModel::keys), beganNanos, null, List.of());
    sent.endedNanos = endedNanos;
    sent.reply = contents.keys().toString();
    steps.add(sent);
  }

  /** Checks the history for linearizability, and returns the number of steps. */
  int check() {
    new RedisLinearizabilityChecker(
            steps.stream()
                .filter(sent -> !sent.refused)
                .filter(sent -> sent.reply != null || sent.step.kind() == RedisStep.Kind.WRITE)
                .toList())
        .requireLinearizable();
    return steps.size();
  }
}
