package dev.flotilla.simulation.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A reference model of a Redis stream with consumer groups, stored as a hash in a {@link
 * RedisModel}. Entry ids are 1-0, 1-1 and so on, so the model identifies an entry by its sequence
 * number.
 *
 * <p>The hash's fields are {@code added} (the number of entries ever added), {@code entry:N} (an
 * entry's value), {@code next:GROUP} (the first entry not yet delivered to the group) and {@code
 * pending:GROUP:N} (the consumer that owns a pending entry).
 */
record StreamModel(RedisModel model, String key) {
  private static final String ADDED = "added";

  String add(String value) {
    int number = added();
    putEntry(number, value);
    setAdded(number + 1);
    return id(number);
  }

  int trim(int length) {
    List<Integer> all = numbers("entry:");
    List<Integer> trimmed = all.subList(0, Math.max(0, all.size() - length));
    trimmed.forEach(number -> model.removeField(key, "entry:" + number));
    return trimmed.size();
  }

  String createGroup(String group) {
    if (hasGroup(group)) {
      return "-BUSYGROUP Consumer Group name already exists";
    }
    setAdded(added());
    setNext(group, 0);
    return "OK";
  }

  /** Models XREADGROUP with the id {@code >}. */
  @Nullable Object readGroup(String group, String consumer, int count) {
    if (!hasGroup(group)) {
      return noGroupError(group) + " in XREADGROUP with GROUP option";
    }
    int next = Integer.parseInt(Objects.requireNonNull(model.field(key, "next:" + group)));
    List<Object> entries = new ArrayList<>();
    for (int number : numbers("entry:").stream().filter(it -> it >= next).limit(count).toList()) {
      putPending(group, number, consumer);
      setNext(group, number + 1);
      entries.add(List.of(id(number), List.of("f", Objects.requireNonNull(value(number)))));
    }
    return entries.isEmpty() ? null : List.of(List.of(key, entries));
  }

  int acknowledge(String group, List<Integer> numbers) {
    return numbers.stream().mapToInt(it -> model.removeField(key, pendingPrefix(group) + it)).sum();
  }

  /** Models XAUTOCLAIM from the start of the stream, with a minimum idle time of 0 and JUSTID. */
  Object claim(String group, String consumer, int count) {
    if (!hasGroup(group)) {
      return noGroupError(group);
    }
    List<Integer> all = numbers(pendingPrefix(group));
    List<String> claimed = new ArrayList<>();
    List<String> deleted = new ArrayList<>();
    for (int number : all.subList(0, Math.min(count, all.size()))) {
      if (value(number) == null) {
        acknowledge(group, List.of(number));
        deleted.add(id(number));
      } else {
        putPending(group, number, consumer);
        claimed.add(id(number));
      }
    }
    return List.of(all.size() > count ? id(all.get(count)) : "0-0", claimed, deleted);
  }

  /** Models the summary form of XPENDING. */
  Object pendingSummary(String group) {
    if (!hasGroup(group)) {
      return noGroupError(group);
    }
    List<Integer> all = numbers(pendingPrefix(group));
    if (all.isEmpty()) {
      return "[0, null, null, null]";
    }
    Map<String, Integer> owners = new TreeMap<>();
    for (int number : all) {
      String owner = Objects.requireNonNull(model.field(key, pendingPrefix(group) + number));
      owners.merge(owner, 1, Integer::sum);
    }
    return List.of(
        all.size(),
        id(all.getFirst()),
        id(all.getLast()),
        owners.entrySet().stream().map(it -> List.of(it.getKey(), it.getValue())).toList());
  }

  void setAdded(long count) {
    model.putField(key, ADDED, String.valueOf(count));
  }

  void setNext(String group, long number) {
    model.putField(key, "next:" + group, String.valueOf(number));
  }

  void putEntry(long number, String value) {
    model.putField(key, "entry:" + number, value);
  }

  void putPending(String group, long number, String consumer) {
    model.putField(key, pendingPrefix(group) + number, consumer);
  }

  static String id(int number) {
    return "1-" + number;
  }

  private int added() {
    return Integer.parseInt(Objects.requireNonNullElse(model.field(key, ADDED), "0"));
  }

  private boolean hasGroup(String group) {
    return model.field(key, "next:" + group) != null;
  }

  private @Nullable String value(int number) {
    return model.field(key, "entry:" + number);
  }

  private String noGroupError(String group) {
    return "-NOGROUP No such key '%s' or consumer group '%s'".formatted(key, group);
  }

  private static String pendingPrefix(String group) {
    return "pending:" + group + ":";
  }

  /**
   * Returns the sequence numbers of the fields with this prefix, in ascending order. The hash's
   * elements have the form {@code field=value}.
   */
  private List<Integer> numbers(String prefix) {
    return model.elements(key).stream()
        .filter(it -> it.startsWith(prefix))
        .map(it -> Integer.valueOf(it.substring(prefix.length(), it.indexOf('='))))
        .sorted()
        .toList();
  }
}
