package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Sends steps (commands, MULTIs and scripts) on a few keys, and records their replies. Clients
 * switch to other keys before the history becomes too expensive to check.
 */
final class RedisHistory {
  private static final int MAX_STEPS = 80;

  /** The limit on steps that are in flight or have an unknown outcome. */
  private static final int MAX_PENDING = 9;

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

  private void recordReply(SentStep step, String reply) {
    if (reply.startsWith("-TIMEOUT")) {
      world.coverage().hit(CoverageMark.REDIS_TIMEOUT);
      step.timedOutNanos = now();
    } else if (Stream.of("-TRYAGAIN", "-LOADING", "-EXECABORT", "-OOM")
        .anyMatch(reply::startsWith)) {
      world.coverage().hit(CoverageMark.REDIS_REFUSED);
      step.refused = true;
    } else if (reply.equals("null") && step.step.lines().getLast().equals("EXEC")) {
      world.coverage().hit(CoverageMark.REDIS_WATCH_BROKEN);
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
