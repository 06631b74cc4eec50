package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.PackedStrings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import java.util.zip.CRC32C;

/**
 * The numbers of INFO and LATENCY HISTOGRAM that add up over balancers, by name. Counters only
 * rise, whereas gauges describe the present.
 */
record Statistics(SortedMap<String, Long> counters, SortedMap<String, Long> gauges) {
  /** Limits the hashes by which {@link #distinct} recognizes what several balancers have. */
  private static final int MAX_NAMES = 1_000;

  private static final int FIELDS = 3;

  Statistics() {
    this(new TreeMap<>(), new TreeMap<>());
  }

  long counter(String name) {
    return counters.getOrDefault(name, 0L);
  }

  long gauge(String name) {
    return gauges.getOrDefault(name, 0L);
  }

  /** Returns the counters whose names begin with the prefix. */
  SortedMap<String, Long> countersUnder(String prefix) {
    return counters.subMap(prefix, prefix + Character.MAX_VALUE);
  }

  /** Sets a gauge to a set of names, such as channels, of which {@link #add} forms the union. */
  void setNames(String gauge, Collection<ByteString> names) {
    gauges.put(gauge, (long) Math.max(0, names.size() - MAX_NAMES));
    names.stream()
        .limit(MAX_NAMES)
        .forEach(name -> {
          CRC32C hash = new CRC32C();
          hash.update(name.asReadOnlyByteBuffer());
          gauges.put(gauge + " " + Long.toHexString(hash.getValue()), 1L);
        });
  }

  /** Returns the size of a set of {@link #setNames}. */
  long distinct(String gauge) {
    return gauge(gauge) + gauges.subMap(gauge + " ", gauge + "!").size();
  }

  Statistics add(Statistics other) {
    add(other.counters, counters);
    add(other.gauges, gauges);
    return this;
  }

  private static void add(Map<String, Long> values, Map<String, Long> sums) {
    values.forEach((name, value) -> sums.merge(name, value, Long::sum));
  }

  /** Encodes the answer of one run of a balancer, for {@link Sums#update}. */
  List<ByteString> encode(String runId) {
    return List.of(ByteString.copyFromUtf8(runId), pack(counters), pack(gauges));
  }

  private static ByteString pack(Map<String, Long> values) {
    List<ByteString> strings = new ArrayList<>();
    values.forEach((name, value) ->
        Collections.addAll(strings, ByteString.copyFromUtf8(name), Integers.format(value)));
    return PackedStrings.pack(strings);
  }

  private static Map<String, Long> unpack(ByteString packed) {
    Map<String, Long> values = new TreeMap<>();
    PackedStrings.unpack(packed).stream()
        .gather(Gatherers.windowFixed(2))
        .forEach(pair -> values.put(pair.get(0).toStringUtf8(), Arguments.integer(pair.get(1))));
    return values;
  }

  /**
   * Adds up the other balancers' answers. A balancer that has left keeps its last counters, because
   * an exporter would take a falling sum for a restart. Thread-safe.
   */
  static final class Sums {
    /** A balancer that has merely lost its lease may return, and must then not count twice. */
    private static final int MAX_DEPARTED_RUNS = 16;

    /** The last counters of each run, in the order of the runs' last answers. */
    private final SequencedMap<ByteString, Map<String, Long>> runs = new LinkedHashMap<>();

    private final Map<String, Long> ofOlderRuns = new TreeMap<>();
    private volatile Statistics latest = new Statistics();

    /** Returns the sums, which the caller must not modify. */
    Statistics latest() {
      return latest;
    }

    synchronized void update(List<ByteString> answers) {
      Statistics sums = new Statistics();
      for (int i = 0; i < answers.size(); i += FIELDS) {
        runs.putLast(answers.get(i), unpack(answers.get(i + 1)));
        add(unpack(answers.get(i + 2)), sums.gauges);
      }
      while (runs.size() > answers.size() / FIELDS + MAX_DEPARTED_RUNS) {
        add(runs.pollFirstEntry().getValue(), ofOlderRuns);
      }
      add(ofOlderRuns, sums.counters);
      runs.values().forEach(counters -> add(counters, sums.counters));
      latest = sums;
    }
  }
}
