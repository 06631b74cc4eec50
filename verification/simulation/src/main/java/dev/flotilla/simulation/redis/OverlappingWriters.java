package dev.flotilla.simulation.redis;

import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates clients that overwrite the same keys through all balancers at once, so that the
 * balancers take turns. Each write is a pipeline of SETs that ends with an MSET of further keys,
 * all with the write's number as their value.
 *
 * <p>The MSET's keys must always be equal, which shows that all groups order the writes alike. No
 * key may have the value of a write that an acknowledged one has followed.
 *
 * <p>Short pipelines on new keys run beside them, which the contention moves to the common lane.
 * Each sets its keys twice, and the second values must win.
 */
final class OverlappingWriters {
  private static final String RULE = "all groups order overlapping writes alike, and in real time";
  private static final int SETS = 16;
  private static final List<String> KEYS =
      IntStream.range(0, SETS + 256).mapToObj(i -> "overlap:" + i).toList();

  /** The writes in flight for each balancer. */
  private static final int CLIENTS = 3;

  private static final class Write {
    long sentNanos;
    long acknowledgedNanos = Long.MAX_VALUE;
  }

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private final List<Write> writes = new ArrayList<>();
  private final List<SimulatedRedisPort> busy = new ArrayList<>();
  private boolean isReading;
  private int shortPipelines;
  private int runningShortPipelines;

  OverlappingWriters(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return busy.isEmpty() && !isReading && runningShortPipelines == 0;
  }

  void begin() {
    ports.stream().filter(port -> Collections.frequency(busy, port) < CLIENTS).forEach(this::write);
    if (runningShortPipelines < 2 * CLIENTS) {
      ports.forEach(this::writeShortPipeline);
    }
    if (!isReading && random.nextInt(4) == 0) {
      read(ports.get(random.nextInt(ports.size())));
    }
  }

  private void write(SimulatedRedisPort port) {
    String value = " " + writes.size();
    List<String> lines = new ArrayList<>();
    KEYS.subList(0, SETS).forEach(key -> lines.add("SET " + key + value));
    lines.add("MSET " + String.join(value + " ", KEYS.subList(SETS, KEYS.size())) + value);
    Write write = new Write();
    write.sentNanos = world.timeline().nowNanos();
    writes.add(write);
    busy.add(port);
    port.connect()
        .send(
            lines,
            replies -> {
              busy.remove(port);
              List<String> texts = replies.stream().map(RedisText::of).toList();
              world.trace().event(0, "overlap", lines.size(), texts.size(), texts.hashCode());
              if (Collections.frequency(texts, "OK") == lines.size()) {
                write.acknowledgedNanos = world.timeline().nowNanos();
              }
            });
  }

  private void writeShortPipeline(SimulatedRedisPort port) {
    String prefix = "overlap:short" + shortPipelines++ + ":";
    List<String> keys = IntStream.range(0, SETS / 2).mapToObj(i -> prefix + i).toList();
    List<String> lines = new ArrayList<>();
    lines.add("MSET " + String.join(" old ", keys) + " old");
    keys.forEach(key -> lines.add("SET " + key + " new"));
    runningShortPipelines++;
    port.connect()
        .send(
            lines,
            replies -> {
              if (replies.stream().map(RedisText::of).filter("OK"::equals).count() < lines.size()) {
                runningShortPipelines--;
                return;
              }
              port.connect()
                  .send(List.of("MGET " + String.join(" ", keys)), this::checkShortPipeline);
            });
  }

  private void checkShortPipeline(List<Reply> replies) {
    runningShortPipelines--;
    String text = replies.isEmpty() ? "" : RedisText.of(replies.getFirst());
    if (text.startsWith("[") && !text.equals(Collections.nCopies(SETS / 2, "new").toString())) {
      throw new Violation(RULE, "an acknowledged pipeline has left " + text);
    }
  }

  private void read(SimulatedRedisPort port) {
    long sentNanos = world.timeline().nowNanos();
    isReading = true;
    port.connect()
        .send(
            List.of("MGET " + String.join(" ", KEYS)),
            replies -> {
              isReading = false;
              String text = replies.isEmpty() ? "" : RedisText.of(replies.getFirst());
              if (text.startsWith("[")) {
                check(List.of(text.substring(1, text.length() - 1).split(", ")), sentNanos);
              }
            });
  }

  /** Checks groups whose state is not older than {@code sinceNanos}. */
  void checkStored(Collection<StateMachine> groups, String where, long sinceNanos) {
    if (!writes.isEmpty()) {
      StoredTrees stored = new StoredTrees(groups, 0, where);
      check(KEYS.stream().map(key -> String.join("", stored.elements(key))).toList(), sinceNanos);
    }
  }

  private void check(List<String> values, long sinceNanos) {
    if (new HashSet<>(values.subList(SETS, KEYS.size())).size() > 1) {
      throw new Violation(RULE, "the keys of one MSET differ: " + values);
    }
    long newestSentNanos =
        writes.stream()
            .filter(write -> write.acknowledgedNanos < sinceNanos)
            .mapToLong(write -> write.sentNanos)
            .max()
            .orElse(Long.MIN_VALUE);
    for (String value : values) {
      long acknowledgedNanos =
          value.matches("[0-9]+")
              ? writes.get(Integer.parseInt(value)).acknowledgedNanos
              : Long.MIN_VALUE;
      if (acknowledgedNanos < newestSentNanos) {
        throw new Violation(RULE, "the value '" + value + "' was overwritten: " + values);
      }
    }
  }
}
