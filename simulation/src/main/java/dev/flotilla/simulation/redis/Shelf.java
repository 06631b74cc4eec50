package dev.flotilla.simulation.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A few keys with the history of all steps on them. Clients move on to the next shelf before the
 * history gets too hard to check.
 */
final class Shelf {
  private static final int MAX_STEPS = 80;

  /** Steps that are under way, or whose outcome is unknown. */
  private static final int MAX_OPEN = 9;

  /** A step that a client has sent. */
  static final class Sent {
    final RedisStep step;
    final long beganNanos;

    /** The earlier steps of its pipeline that it must not overtake. */
    final List<Sent> after;

    long endedNanos = Long.MAX_VALUE;

    /** Null = it may take effect at any time, or never. */
    @Nullable String reply;

    boolean refused;

    Sent(RedisStep step, long beganNanos, List<Sent> after) {
      this.step = step;
      this.beganNanos = beganNanos;
      this.after = after;
    }

    @Override
    public String toString() {
      return "%s from %d to %d gave %s".formatted(step.lines(), beganNanos, endedNanos, reply);
    }
  }

  final List<String> strings;
  final String counter;
  final List<String> lists;
  final String hash;
  final String set;
  final String sortedSet;
  final String stream;
  final String expiring;
  private final List<Sent> history = new ArrayList<>();

  /** The keys of every fourth shelf share a slot. */
  Shelf(int number) {
    String prefix = number % 4 == 3 ? "{" + number + "}" : number + ":";
    strings = List.of(prefix + "a", prefix + "b", prefix + "c");
    counter = prefix + "counter";
    lists = List.of(prefix + "list", prefix + "queue");
    hash = prefix + "hash";
    set = prefix + "set";
    sortedSet = prefix + "sorted";
    stream = prefix + "stream";
    expiring = prefix + "expiring";
  }

  /** The keys that the model knows. */
  List<String> keys() {
    return Stream.of(strings, lists, List.of(counter, hash, set, sortedSet, stream))
        .flatMap(List::stream)
        .toList();
  }

  boolean isFull() {
    return history.size() >= MAX_STEPS
        || history.stream().filter(sent -> sent.reply == null && !sent.refused).count() >= MAX_OPEN;
  }

  Sent add(RedisStep step, long nowNanos, List<Sent> pipeline) {
    Sent sent =
        new Sent(step, nowNanos, pipeline.stream().filter(it -> step.mustFollow(it.step)).toList());
    history.add(sent);
    return sent;
  }

  /** All keys had these contents at one instant between the two times. */
  void found(String where, RedisModel contents, long beganNanos, long endedNanos) {
    RedisStep look =
        new RedisStep(RedisStep.Kind.READ, List.of(where), RedisModel::keys, List.of());
    Sent sent = add(look, beganNanos, List.of());
    sent.endedNanos = endedNanos;
    sent.reply = contents.keys().toString();
  }

  /** Returns the number of steps. */
  int checkHistory() {
    new OrderSearch(
            history.stream()
                .filter(sent -> !sent.refused)
                .filter(sent -> sent.reply != null || sent.step.kind() == RedisStep.Kind.WRITE)
                .toList())
        .requireOrder();
    return history.size();
  }
}
