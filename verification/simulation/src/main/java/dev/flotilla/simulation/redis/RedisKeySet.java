package dev.flotilla.simulation.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A small set of Redis keys with the history of all steps (commands, MULTIs and scripts) on them.
 * Simulated clients switch to a new key set before the history becomes too expensive to check for
 * linearizability.
 */
final class RedisKeySet {
  private static final int MAX_STEPS = 80;

  /** The limit on steps that are in flight or have an unknown outcome. */
  private static final int MAX_PENDING = 9;

  /** A step that a client has sent. */
  static final class SentStep {
    final RedisStep step;
    final long beganNanos;

    /** The earlier steps of the same pipeline that this step must not overtake. */
    final List<SentStep> pipelinePredecessors;

    long endedNanos = Long.MAX_VALUE;

    /**
     * The reply, or null if there is none. Unless it was refused, a step without a reply may take
     * effect at any time, or never.
     */
    @Nullable String reply;

    boolean refused;

    SentStep(RedisStep step, long beganNanos, List<SentStep> pipelinePredecessors) {
      this.step = step;
      this.beganNanos = beganNanos;
      this.pipelinePredecessors = pipelinePredecessors;
    }

    @Override
    public String toString() {
      return "%s from %d to %d gave %s".formatted(step.lines(), beganNanos, endedNanos, reply);
    }
  }

  final List<String> strings;
  final String counter;

  /** A large string that is read and written in ranges. */
  final String ranges;

  final List<String> lists;
  final String hash;
  final String set;
  final String sortedSet;
  final String stream;

  /** A list with a short TTL, which the linearizability check does not cover. */
  final String expiring;

  private final List<SentStep> history = new ArrayList<>();

  /** Creates the key set with the given number. In every fourth set, all keys share a slot. */
  RedisKeySet(int number) {
    String prefix = number % 4 == 3 ? "{" + number + "}" : number + ":";
    strings = List.of(prefix + "a", prefix + "b", prefix + "c");
    counter = prefix + "counter";
    ranges = prefix + "ranges";
    lists = List.of(prefix + "list", prefix + "queue");
    hash = prefix + "hash";
    set = prefix + "set";
    sortedSet = prefix + "sorted";
    stream = prefix + "stream";
    expiring = prefix + "expiring";
  }

  /**
   * Returns the keys that {@link RedisModel}, the sequential model for the linearizability check,
   * covers.
   */
  List<String> keys() {
    return Stream.of(strings, lists, List.of(counter, ranges, hash, set, sortedSet, stream))
        .flatMap(List::stream)
        .toList();
  }

  boolean isFull() {
    return history.size() >= MAX_STEPS
        || history.stream().filter(sent -> sent.reply == null && !sent.refused).count()
            >= MAX_PENDING;
  }

  SentStep add(RedisStep step, long nowNanos, List<SentStep> pipeline) {
    SentStep sent =
        new SentStep(
            step, nowNanos, pipeline.stream().filter(it -> step.mustFollow(it.step)).toList());
    history.add(sent);
    return sent;
  }

  /**
   * Records, as a read, that all keys had these contents at one instant between the two times.
   * {@link RedisModel#keys} maps each key to its value.
   *
   * @param where the label that stands for the read's command in the history
   */
  void recordSnapshot(String where, RedisModel contents, long beganNanos, long endedNanos) {
    RedisStep read =
        new RedisStep(RedisStep.Kind.READ, List.of(where), RedisModel::keys, List.of());
    SentStep sent = add(read, beganNanos, List.of());
    sent.endedNanos = endedNanos;
    sent.reply = contents.keys().toString();
  }

  /** Checks the history for linearizability, and returns the number of steps. */
  int checkHistory() {
    new RedisLinearizabilityChecker(
            history.stream()
                .filter(sent -> !sent.refused)
                .filter(sent -> sent.reply != null || sent.step.kind() == RedisStep.Kind.WRITE)
                .toList())
        .requireLinearizable();
    return history.size();
  }
}
