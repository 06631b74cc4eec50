package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Checks that large jobs (Redis commands that run as multi-step transactions with two-phase
 * locking) neither starve nor deadlock in a simulation without faults. Small commands continuously
 * write a few keys, while each balancer runs large jobs on the same keys. Every large job must
 * succeed within a time limit, and so must writes to an unrelated key. A coverage mark records that
 * a large job has succeeded.
 */
final class HotKeyClients {
  private static final int WRITERS = 4;

  /**
   * The time limit for a large job. Shorter than the timeout after which abandoned locks are
   * released, so that lock cleanup cannot hide a deadlock.
   */
  private static final int JOB_TIMEOUT_MILLIS = 1_500;

  private static final int OTHER_KEY_TIMEOUT_MILLIS = 100;
  private static final int PAUSE_MILLIS = 50;

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private int writers;
  private int inFlight;
  private int rounds;

  HotKeyClients(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return inFlight == 0 && writers == 0;
  }

  /**
   * Starts a round, unless one is in progress. The small writes continue until the round's jobs
   * have finished.
   */
  void begin() {
    if (!isIdle() || world.groups().stream().anyMatch(group -> world.leader(group) == null)) {
      return;
    }
    if (++rounds % 5 == 0) {
      disconnectDuringJob(ports.getFirst(), "left" + rounds + ":");
      return;
    }
    String prefix = rounds % 2 == 0 ? "{hot}" : "hot:";
    for (SimulatedRedisPort port : ports) {
      List<String> job = new ArrayList<>();
      IntStream.range(0, LargeJobClients.KEYS).forEach(i -> job.add("INCR " + prefix + i));
      Collections.shuffle(job, random);
      job.addFirst("MULTI");
      job.add("EXEC");
      requireSuccessWithin(
          port, job, JOB_TIMEOUT_MILLIS, "a large job finishes under constant writes");
      requireSuccessWithin(
          port, List.of("INCR cold"), OTHER_KEY_TIMEOUT_MILLIS, "a large job delays no other key");
    }
    // Every third round has no small writes, so that its jobs read what earlier jobs have written.
    for (writers = 0; writers < WRITERS && rounds % 3 != 0; writers++) {
      write(ports.get(writers % ports.size()), prefix);
    }
  }

  /**
   * Closes a connection during a large job, and checks that the job still completes. If closing
   * aborted the job, a client whose timeout is shorter than the job would abort every retry too.
   */
  private void disconnectDuringJob(SimulatedRedisPort port, String prefix) {
    // Other simulated clients half-close their connections after sending; this one does not.
    SimulatedRedisPort.Connection connection = port.connectLongLived(/* readsStale= */ false);
    inFlight++;
    connection.sendForLastReply(List.of(LargeJobClients.setAll(prefix)), _ -> {});
    // Close when the job sends its next request to a group.
    port.atNextLargeStep(connection::close);
    world.afterMillis(
        OTHER_KEY_TIMEOUT_MILLIS,
        () ->
            port.connectLongLived(/* readsStale= */ false)
                .sendForLastReply(
                    List.of("GET " + prefix + 0),
                    value -> {
                      inFlight--;
                      if (!value.equals("1")) {
                        throw new Violation(
                            "a large job outlives its connection", prefix + "0 is " + value);
                      }
                    }));
  }

  private void write(SimulatedRedisPort port, String prefix) {
    String key = prefix + random.nextInt(LargeJobClients.KEYS);
    String line =
        random.nextBoolean()
            ? "SET " + key + " 1"
            : "MSET hot:%s 1 %s 1".formatted(random.nextInt(LargeJobClients.KEYS), key);
    port.connectLongLived(/* readsStale= */ false)
        .sendForLastReply(
            List.of(line),
            _ -> {
              if (inFlight > 0) {
                write(port, prefix);
              } else {
                writers--;
              }
            });
  }

  private void requireSuccessWithin(
      SimulatedRedisPort port, List<String> lines, int withinMillis, String rule) {
    List<String> reply = new ArrayList<>();
    int pauseMillis = random.nextInt(PAUSE_MILLIS);
    inFlight++;
    world.afterMillis(
        pauseMillis,
        () ->
            port.connectLongLived(/* readsStale= */ false)
                .sendForLastReply(
                    lines,
                    last -> {
                      inFlight--;
                      reply.add(last);
                    }));
    world.afterMillis(
        pauseMillis + withinMillis,
        () -> {
          if (reply.isEmpty() || reply.getFirst().startsWith("-")) {
            throw new Violation(rule, lines + " gave " + reply);
          }
          world.coverage().hitIf(lines.size() > 1, CoverageMark.LARGE_JOB_FINISHED_UNDER_WRITES);
        });
  }
}
