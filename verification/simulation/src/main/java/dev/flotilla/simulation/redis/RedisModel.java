package dev.flotilla.simulation.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A sequential reference model of Redis for a few keys, which shares no code with the production
 * engine.
 *
 * @param keys each key's value as a non-empty list. A string has one element, a hash has {@code
 *     field=value} entries, and a set has its members in sorted order. The members of a sorted set
 *     are named so that they sort by score.
 * @param unchanged the key that each WATCH or deadline refers to, until that key is written
 */
record RedisModel(TreeMap<String, List<String>> keys, TreeMap<String, String> unchanged) {
  RedisModel() {
    this(new TreeMap<>(), new TreeMap<>());
  }

  RedisModel copy() {
    return new RedisModel(new TreeMap<>(keys), new TreeMap<>(unchanged));
  }

  List<String> elements(String key) {
    return keys.getOrDefault(key, List.of());
  }

  /**
   * Replaces the key's elements, or deletes the key if there are none, and returns the new size.
   */
  int store(String key, List<String> elements) {
    unchanged.values().removeIf(key::equals);
    if (elements.isEmpty()) {
      keys.remove(key);
    } else {
      keys.put(key, List.copyOf(elements));
    }
    return elements.size();
  }

  @Nullable String get(String key) {
    return keys.containsKey(key) ? elements(key).getFirst() : null;
  }

  String set(String key, String value) {
    store(key, List.of(value));
    return "OK";
  }

  int setRange(String key, int offset, String text) {
    StringBuilder value = new StringBuilder(Objects.requireNonNullElse(get(key), ""));
    value.setLength(Math.max(value.length(), offset));
    set(key, value.replace(offset, offset + text.length(), text).toString());
    return value.length();
  }

  String range(String key, int from, int to) {
    String value = Objects.requireNonNullElse(get(key), "");
    return value.substring(Math.min(from, value.length()), Math.min(to, value.length()));
  }

  long increment(String key, long by) {
    long sum = Long.parseLong(Objects.requireNonNullElse(get(key), "0")) + by;
    set(key, String.valueOf(sum));
    return sum;
  }

  int delete(String key) {
    return keys.containsKey(key) ? 1 + store(key, List.of()) : 0;
  }

  String flush() {
    List.copyOf(keys.keySet()).forEach(this::delete);
    return "OK";
  }

  /** Returns whether the key has other contents than in the other model. */
  boolean differsIn(String key, RedisModel other) {
    return !elements(key).equals(other.elements(key));
  }

  String rename(String from, String to) {
    List<String> elements = keys.remove(from);
    if (elements == null) {
      return "-ERR no such key";
    }
    store(to, elements);
    return "OK";
  }

  int copyKey(String from, String to) {
    return keys.containsKey(from) ? Math.min(1, store(to, elements(from))) : 0;
  }

  int push(String key, List<String> more) {
    return store(key, Stream.concat(elements(key).stream(), more.stream()).toList());
  }

  /** Removes and returns the first elements of a list or a sorted set. */
  List<String> take(String key, int count) {
    List<String> all = elements(key);
    int taken = Math.min(count, all.size());
    store(key, all.subList(taken, all.size()));
    return all.subList(0, taken);
  }

  @Nullable String pop(String key) {
    return keys.containsKey(key) ? take(key, 1).getFirst() : null;
  }

  String replace(String key, int index, String element) {
    List<String> all = new ArrayList<>(elements(key));
    if (index >= all.size()) {
      return all.isEmpty() ? "-ERR no such key" : "-ERR index out of range";
    }
    all.set(index, element);
    store(key, all);
    return "OK";
  }

  /** Adds members in sorted order, and returns how many are new. */
  int addSorted(String key, List<String> members) {
    TreeSet<String> all = new TreeSet<>(elements(key));
    int before = all.size();
    all.addAll(members);
    return store(key, List.copyOf(all)) - before;
  }

  /** Removes members, and returns how many were present. */
  int removeMembers(String key, List<String> members) {
    List<String> all = elements(key);
    return all.size() - store(key, all.stream().filter(it -> !members.contains(it)).toList());
  }

  @Nullable String field(String key, String name) {
    for (String entry : elements(key)) {
      if (entry.startsWith(name + "=")) {
        return entry.substring(name.length() + 1);
      }
    }
    return null;
  }

  int removeField(String key, String name) {
    List<String> all = elements(key);
    return all.size() - store(key, all.stream().filter(it -> !it.startsWith(name + "=")).toList());
  }

  /** Sets a hash field, and returns 1 if the field is new or 0 otherwise. */
  int putField(String key, String name, String value) {
    int removed = removeField(key, name);
    return addSorted(key, List.of(name + "=" + value)) - removed;
  }
}
