package dev.flotilla.control.planner;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.common.text.Booleans;
import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.proto.control.v1.Placement;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of automatic replica and leader placement, held as the text that operators enter.
 * {@code docs/operate/placement.md} describes each setting. Immutable.
 */
public final class PlacementSettings {
  public static final PlacementSettings DEFAULT = new PlacementSettings(new TreeMap<>());

  private static final Duration MAX_DURATION = Duration.ofDays(365);
  private static final int MAX_SITES = 16;
  private static final String ZONE = "[A-Za-z0-9][A-Za-z0-9._-]{0,62}";
  private static final String STORED_DURATION = "\\d{1,12}\\s*(us|ms|s|m|h)";
  private static final String STORED_SIZE = "\\d{1,15}\\s*(B|KiB|MiB|GiB)?";

  /**
   * The syntax and range of a setting's values. Values are stored in a normalized form.
   *
   * @param description a description of the valid values, for error messages
   * @param normalizer returns the text to store for a value, or empty if the value is invalid
   */
  private record ValueFormat(String description, Function<String, Optional<String>> normalizer) {
    static final ValueFormat DURATION =
        new ValueFormat(
            "a duration such as 30s or 10m, of at most a year",
            text ->
                Optional.of(Durations.parse(text))
                    .filter(wait -> wait.isPositive() && wait.compareTo(MAX_DURATION) <= 0)
                    .flatMap(
                        wait -> firstMatching(STORED_DURATION, text, Durations.formatShort(wait))));
    static final ValueFormat SIZE =
        new ValueFormat(
            Sizes.EXPECTED_FORMAT,
            text -> firstMatching(STORED_SIZE, text, Sizes.format(Sizes.parse(text))));
    static final ValueFormat BOOLEAN =
        new ValueFormat(
            Booleans.EXPECTED_FORMAT, text -> Optional.of(Boolean.toString(Booleans.parse(text))));
    static final ValueFormat AUTO_OR_BOOLEAN =
        new ValueFormat(
            "auto or " + Booleans.EXPECTED_FORMAT,
            text ->
                text.equalsIgnoreCase("auto")
                    ? Optional.of("auto")
                    : BOOLEAN.normalizer.apply(text));

    static final ValueFormat SITES =
        new ValueFormat(
            "from 2 to %s different zones with commas between them, or nothing"
                .formatted(MAX_SITES),
            text -> {
              List<String> names = namesIn(text);
              boolean isValid =
                  names.size() != 1
                      && names.size() <= MAX_SITES
                      && names.stream().distinct().count() == names.size()
                      && names.stream().allMatch(name -> name.matches(ZONE));
              return isValid ? Optional.of(String.join(",", names)) : Optional.empty();
            });

    static ValueFormat number(int min, int max) {
      return new ValueFormat(
          "a whole number from %s to %s".formatted(min, max),
          text ->
              firstMatching("\\d{1,9}", text)
                  .filter(digits ->
                      Integer.parseInt(digits) >= min && Integer.parseInt(digits) <= max));
    }

    private static Optional<String> firstMatching(String pattern, String... texts) {
      return Stream.of(texts).filter(text -> text.matches(pattern)).findFirst();
    }

    String normalize(String text) {
      try {
        return normalizer
            .apply(text.strip())
            .orElseThrow(() -> new InvalidValueException(description, text, ""));
      } catch (InvalidValueException e) {
        throw new IllegalArgumentException(
            "expected " + description + ", " + e.inputDescription(), e);
      }
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // the formats are stateless
  private enum Key {
    PAUSED("false", ValueFormat.BOOLEAN),
    DEAD_AFTER("10m", ValueFormat.DURATION),
    DEGRADED_AFTER("30s", ValueFormat.DURATION),
    RECOVERED_AFTER("5m", ValueFormat.DURATION),
    COOLDOWN("10m", ValueFormat.DURATION),
    MIN_UPTIME("1m", ValueFormat.DURATION),
    TARGET_TIMEOUT("30s", ValueFormat.DURATION),
    MAX_MOVES("8", ValueFormat.number(1, 1_000)),
    MAX_DISK_PERCENT("80", ValueFormat.number(1, 100)),
    MAX_REPLICAS("0", ValueFormat.number(0, 65_535)),
    BALANCE_BYTES("auto", ValueFormat.AUTO_OR_BOOLEAN),
    MIN_UNEVEN_BYTES("256MiB", ValueFormat.SIZE),
    BACKGROUND_PERCENT(Integer.toString(NodeBudget.DEFAULT_PERCENT), ValueFormat.number(1, 100)),
    SITES("", ValueFormat.SITES),
    COLOCATE_LEADERS("false", ValueFormat.BOOLEAN);

    final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');
    final String defaultValue;
    final ValueFormat format;

    Key(String defaultValue, ValueFormat format) {
      this.defaultValue = defaultValue;
      this.format = format;
    }
  }

  /** The settings that have been set explicitly. */
  private final SortedMap<String, String> explicit;

  private PlacementSettings(SortedMap<String, String> explicit) {
    this.explicit = explicit;
  }

  /** Reads the settings from the record in which the cluster's metadata stores them. */
  public static PlacementSettings of(Placement record) {
    SortedMap<String, String> explicit = new TreeMap<>();
    record.getSettingsList().forEach(setting -> explicit.put(setting.getKey(), setting.getValue()));
    return new PlacementSettings(explicit);
  }

  /** Returns a copy of the record with its settings replaced by these. */
  public Placement storeIn(Placement record) {
    Placement.Builder changed = record.toBuilder().clearSettings();
    explicit.forEach((key, value) -> changed.addSettingsBuilder().setKey(key).setValue(value));
    return changed.build();
  }

  /**
   * Returns a copy with one setting changed. For an unknown key or an invalid value, throws an
   * {@code IllegalArgumentException} that says what is expected.
   */
  public PlacementSettings with(String key, String value) {
    Key known =
        Stream.of(Key.values())
            .filter(each -> each.text.equals(key))
            .findFirst()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    Stream.of(Key.values())
                        .map(each -> each.text)
                        .collect(
                            Collectors.joining(
                                ", ", "there is no such setting; expected one of ", ""))));
    SortedMap<String, String> changed = new TreeMap<>(explicit);
    String stored = known.format.normalize(value);
    changed.compute(key, (_, _) -> stored.isEmpty() ? null : stored);
    return new PlacementSettings(changed);
  }

  /** Returns these settings, with any that are not set explicitly taken from {@code fallback}. */
  public PlacementSettings withFallback(PlacementSettings fallback) {
    SortedMap<String, String> merged = new TreeMap<>(fallback.explicit);
    merged.putAll(explicit);
    return new PlacementSettings(merged);
  }

  /** Returns every setting with its value or default, in the order of the manual. */
  public Map<String, String> all() {
    Map<String, String> all = new LinkedHashMap<>();
    Stream.of(Key.values()).forEach(key -> all.put(key.text, value(key)));
    return Collections.unmodifiableMap(all);
  }

  private String value(Key key) {
    return explicit.getOrDefault(key.text, key.defaultValue);
  }

  private Duration duration(Key key) {
    return Durations.parse(value(key));
  }

  /** Returns whether an operator has paused automatic placement. */
  public boolean paused() {
    return Booleans.parse(value(Key.PAUSED));
  }

  /**
   * Returns the failure detector's settings with the delays after which a node counts as degraded,
   * recovered or dead. The rejoin retention applies only with multiple data centres.
   */
  public HealthSettings applyTo(HealthSettings health) {
    return health
        .withDelays(duration(Key.DEGRADED_AFTER), duration(Key.RECOVERED_AFTER), deadAfter())
        .withRejoinRetention(sites().isEmpty() ? Duration.ZERO : minUptime());
  }

  /** Returns the zones that are declared as sites, if any, in order of preference. */
  public List<String> sites() {
    return namesIn(value(Key.SITES));
  }

  private static List<String> namesIn(String text) {
    return text.isEmpty() ? List.of() : Stream.of(text.split(",", -1)).map(String::strip).toList();
  }

  /** Returns how long a node must be unreachable before its replicas are replaced. */
  Duration deadAfter() {
    return duration(Key.DEAD_AFTER);
  }

  /** Returns how long rebalancing leaves a group alone after a membership change or a transfer. */
  Duration cooldown() {
    return duration(Key.COOLDOWN);
  }

  /** Returns how long a node must have been up before rebalancing assigns anything to it. */
  Duration minUptime() {
    return duration(Key.MIN_UPTIME);
  }

  /** Returns how long a replica move waits for an unreachable, full or failed destination. */
  public Duration destinationTimeout() {
    return duration(Key.TARGET_TIMEOUT);
  }

  /** Returns the limit on concurrent replica moves, except those off dead or draining nodes. */
  int maxMoves() {
    return Integer.parseInt(value(Key.MAX_MOVES));
  }

  /** Returns how full a node's disk may become by receiving a replica. */
  int maxDiskPercent() {
    return Integer.parseInt(value(Key.MAX_DISK_PERCENT));
  }

  /** Returns the maximum replicas per node, or 0 to derive the limit from the node's heap size. */
  int maxReplicas() {
    return Integer.parseInt(value(Key.MAX_REPLICAS));
  }

  /** Returns whether to balance the groups' data sizes. The value {@code auto} means yes. */
  boolean balancesBytes() {
    return !value(Key.BALANCE_BYTES).equals("false");
  }

  /** Returns the percentage of time that moves, snapshots and backups get despite client load. */
  public int backgroundPercent() {
    return Integer.parseInt(value(Key.BACKGROUND_PERCENT));
  }

  /** Returns whether groups with the same voters should have their leaders on the same node. */
  boolean colocatesLeaders() {
    return Booleans.parse(value(Key.COLOCATE_LEADERS));
  }

  /** Returns how far a group's data size must be from its fair share before it is rebalanced. */
  long minUnevenBytes() {
    return Sizes.parse(value(Key.MIN_UNEVEN_BYTES));
  }
}
