package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.SlowEntries;
import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One balancer's log of slow operations, which stores key names but never values. The cause of an
 * entry is the {@link LatencyPhase} in which the operation spent the most time. Thread-safe.
 */
final class SlowLog implements OperationListener {
  static final SlowSettings DEFAULTS =
      SlowSettings.newBuilder().setSlowerThanMicros(100_000).setMaxEntries(128).build();

  /**
   * Limits the rate of new entries. One slow script can delay thousands of commands, whose entries
   * must neither evict the script's entry nor add much work to an overloaded balancer.
   */
  static final int MAX_PER_CAUSE_AND_SECOND = 32;

  private static final int MAX_KEYS = 4;
  private static final int MAX_TEXT_CHARS = 128;
  private static final int CAUSES = LatencyPhase.values().length;

  private final Supplier<String> balancer;
  private final InstantSource clock;
  private final LongAdder[] totals =
      Stream.generate(LongAdder::new).limit(CAUSES).toArray(LongAdder[]::new);
  private final LongAdder redisCommands = new LongAdder();
  private final AtomicIntegerArray keptThisSecond = new AtomicIntegerArray(CAUSES);
  private final SlowLogDeduplicator deduplicator = new SlowLogDeduplicator();

  private volatile long thresholdNanos;

  // Guarded by this.
  private final SlowEntries entries = new SlowEntries();
  private SlowSettings settings = DEFAULTS;
  private long lastId;

  /** A snapshot of the entries, oldest first, and of the settings that they were recorded with. */
  record Content(SlowSettings settings, List<SlowEntry> entries) {}

  SlowLog(Supplier<String> balancer, InstantSource clock) {
    this.balancer = balancer;
    this.clock = clock;
    applySettings(DEFAULTS);
  }

  synchronized void applySettings(SlowSettings next) {
    settings = next;
    entries.applySettings(next);
    long micros = next.getSlowerThanMicros();
    thresholdNanos = micros < 0 ? Long.MAX_VALUE : TimeUnit.MICROSECONDS.toNanos(micros);
  }

  synchronized SlowSettings settings() {
    return settings;
  }

  synchronized Content content() {
    return new Content(settings, entries.oldestFirst());
  }

  /** Returns the number of slow operations with this cause since startup, logged or not. */
  long total(LatencyPhase cause) {
    return totals[cause.ordinal()].sum();
  }

  void resetRateLimit() {
    for (int cause = 0; cause < CAUSES; cause++) {
      keptThisSecond.set(cause, 0);
    }
  }

  @Override
  public void onOperationEnd(OperationRecord operation) {
    if (operation.nanos() >= thresholdNanos) {
      TimeSpent spent = operation.timeSpent();
      int cause = spent.longestPhase().ordinal();
      totals[cause].increment();
      if (operation.protocol() == CallerProtocol.REDIS) {
        redisCommands.increment();
      }
      // A pipeline's commands that are slow for the same cause get one entry per second, unless a
      // threshold of 0 requests every command.
      if (keptThisSecond.get(cause) < MAX_PER_CAUSE_AND_SECOND
          && (thresholdNanos == 0 || !deduplicator.isDuplicate(operation, spent.longestPhase()))) {
        keptThisSecond.incrementAndGet(cause);
        add(entryOf(operation, spent));
      }
    }
  }

  private synchronized void add(SlowEntry.Builder entry) {
    lastId = Math.max(lastId + 1, ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant()));
    entries.add(entry.setId(lastId).setRedisCommands(redisCommands.sum()).build());
  }

  private SlowEntry.Builder entryOf(OperationRecord operation, TimeSpent spent) {
    SlowEntry.Builder entry =
        SlowEntry.newBuilder()
            .setBalancer(balancer.get())
            .setMicros(operation.nanos() / 1_000)
            .setProtocol(operation.protocol().text())
            .setCommand(operation.command().replace('|', ' '))
            .setScript(Objects.requireNonNullElse(operation.script(), ""))
            .setArguments(operation.argumentCount())
            .setKeyspace(operation.keyspace())
            .setKeyCount(operation.keyCount())
            .setConnection(operation.connection())
            .setConnectionName(truncate(operation.connectionName()))
            .setOutcome(operation.outcome().text())
            .setError(operation.error())
            // The retries within the balancer, and the group that the operation last waited for.
            .setRestarts(spent.restarts())
            .setGroup(spent.group());
    String user = operation.user();
    if (user != null) {
      entry.setUser(truncate(user));
    }
    for (int i = 0; i < Math.min(operation.keyCount(), MAX_KEYS); i++) {
      entry.addKeys(LoadTable.truncateName(operation.keyPrefix().concat(operation.key(i))));
    }
    // "Part" is the wire name for a latency phase.
    spent.nanos().forEach((phase, nanos) -> entry.putPartMicros(phase.text(), nanos / 1_000));
    return entry;
  }

  private static String truncate(String text) {
    return text.length() > MAX_TEXT_CHARS ? text.substring(0, MAX_TEXT_CHARS) + "..." : text;
  }
}
