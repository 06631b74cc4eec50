package dev.flotilla.balancer.load;

import dev.flotilla.control.load.NearlyFullLimits;
import dev.flotilla.proto.load.v1.NearlyFullLimit;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Samples the use of a balancer's limits, and finds those that stay nearly full. Thread-safe. */
public final class LimitMonitor {
  private static final int MAX_CALLER_CHARS = 100;

  /** A caller with less than this fraction of the use is not its cause, and is not named. */
  private static final double MIN_NAMED_RATIO = 0.05;

  /** What a limit bounds, which decides how long it may be nearly full without being reported. */
  public enum Kind {
    /** What clients keep for as long as they like, such as watches and connections. */
    HELD(Duration.ofSeconds(5)),
    /** Work that ends by itself. One large command or a burst may rightly fill such a limit. */
    IN_FLIGHT(Duration.ofMinutes(1)),
    /** A cache, which is meant to be full. */
    CACHE(Duration.ZERO);

    private final long graceNanos;

    Kind(Duration grace) {
      this.graceNanos = grace.toNanos();
    }
  }

  /** The use of one limit at the latest sample. */
  public record Sample(String limit, Kind kind, LimitUse use, boolean isNearlyFull) {}

  private record Onset(long nanos, long millis) {}

  private static final class Limit {
    final Kind kind;
    final List<Supplier<LimitUse>> sources = new CopyOnWriteArrayList<>();
    volatile double ratio;
    volatile Supplier<String> groups = () -> "";

    /** The first of the unbroken run of nearly full samples that includes the latest. */
    @Nullable Onset onset;

    Limit(Kind kind) {
      this.kind = kind;
    }
  }

  private final MeterRegistry registry;
  private final Map<String, Limit> limits = new ConcurrentSkipListMap<>();
  private volatile List<Sample> samples = List.of();
  private volatile String balancer = "";

  public LimitMonitor(MeterRegistry registry) {
    this.registry = registry;
  }

  /**
   * Adds a limit. If several ports add the same name, the fullest counts.
   *
   * @param name one of the names in {@link NearlyFullLimits}
   * @param source called once per second, on a thread that serves no requests
   */
  public void add(String name, Kind kind, Supplier<LimitUse> source) {
    Limit limit = limits.computeIfAbsent(name, _ -> new Limit(kind));
    limit.sources.add(source);
    if (kind != Kind.CACHE && limit.sources.size() == 1) {
      Gauge.builder("flotilla_balancer_limit_used_ratio", () -> limit.ratio)
          .description(
              "The used fraction of a limit or of one caller's share of it, whichever is larger.")
          .tag("limit", name)
          .register(registry);
    }
  }

  /** Adds a limit that may be full because of some groups, whose names it then supplies. */
  public void add(String name, Kind kind, Supplier<LimitUse> source, Supplier<String> groups) {
    limits.computeIfAbsent(name, _ -> new Limit(kind)).groups = groups;
    add(name, kind, source);
  }

  /** Sets the name under which the balancer registers, by which findings refer to it. */
  public LimitMonitor named(String name) {
    balancer = name;
    return this;
  }

  public String balancer() {
    return balancer;
  }

  /** Returns the latest samples, sorted by name. */
  public List<Sample> samples() {
    return samples;
  }

  /** Samples every limit, and returns those that have been nearly full for too long. */
  synchronized List<NearlyFullLimit> sample(long nanos, long millis) {
    List<Sample> all = new ArrayList<>();
    List<NearlyFullLimit> nearlyFull = new ArrayList<>();
    limits.forEach((name, limit) -> {
      LimitUse use =
          limit.sources.stream()
              .map(Supplier::get)
              .max(Comparator.comparingDouble(LimitUse::ratio))
              .orElse(LimitUse.of(0, 1)); // the limit is just being added
      Onset onset = limit.onset == null ? new Onset(nanos, millis) : limit.onset;
      boolean isHigh = limit.kind != Kind.CACHE && use.ratio() >= NearlyFullLimits.RATIO;
      boolean hasLasted = isHigh && nanos - onset.nanos >= limit.kind.graceNanos;
      limit.ratio = use.ratio();
      limit.onset = isHigh ? onset : null;
      all.add(new Sample(name, limit.kind, use, hasLasted));
      if (hasLasted) {
        nearlyFull.add(
            describe(use)
                .setLimit(name)
                .setBalancer(balancer)
                .setGroups(limit.groups.get())
                .setSinceMillis(onset.millis)
                .build());
      }
    });
    samples = List.copyOf(all);
    return nearlyFull;
  }

  private static NearlyFullLimit.Builder describe(LimitUse use) {
    boolean isShare = use.totalRatio() < NearlyFullLimits.RATIO;
    String caller = use.callerUsed() < MIN_NAMED_RATIO * use.used() ? "" : use.caller();
    return NearlyFullLimit.newBuilder()
        .setIsShare(isShare)
        .setMax(isShare ? use.callerMax() : use.max())
        .setCaller(caller.substring(0, Math.min(caller.length(), MAX_CALLER_CHARS)));
  }
}
