package dev.flotilla.simulation.redis;

import java.util.List;
import java.util.stream.Stream;

/** A few Redis keys of all types, with the history of the steps on them. */
final class RedisKeySet {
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

  final RedisHistory history;

  /** Creates the key set with the given number. In every fourth set, all keys share a slot. */
  RedisKeySet(int number, RedisHistory history) {
    this.history = history;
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
}
