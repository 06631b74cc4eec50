package dev.flotilla.control.planner;

import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.proto.control.v1.Placement;
import dev.flotilla.proto.task.BackgroundBudget;
import dev.flotilla.text.Booleans;
import dev.flotilla.text.Durations;
import dev.flotilla.text.InvalidValueException;
import dev.flotilla.text.Sizes;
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

  private static final Duration LONGEST = Duration.ofDays(365);
  private static final int MAX_SITES = 16;
  private static final String ZONE = "[A-Za-z0-9][A-Za-z0-9._-]{0,62}";
  private static final String STORED_DURATION = "\\d{1,12}\\s*(us|ms|s|m|h)";
  private static final String STORED_SIZE = "\\d{1,15}\\s*(B|KiB|MiB|GiB)?";

  /**
   * The syntax and range of a setting's values. A node of release 0.3 may have to read the
   * settings, so values are normalized to forms that it can parse.
   *
   * @param words a description of the valid values, for error messages
   * @param stored returns the text to store for a value, or empty if the value is invalid
   */
  private record Form(String words, Function<String, Optional<String>> stored) {
    static final Form WAIT =
        new Form(
            "a duration such as 30s or 10m, of at most a year",
            text ->
                Optional.of(Durations.parse(text))
                    .filter(wait -> wait.isPositive() && wait.compareTo(LONGEST) <= 0)
                    .flatMap(wait -> firstOf(STORED_DURATION, text, Durations.formatShort(wait))));
    static final Form SIZE =
        new Form(Sizes.FORM, text -> firstOf(STORED_SIZE, text, Sizes.format(Sizes.parse(text))));
    static final Form BOOLEAN =
        new Form(Booleans.FORM, text -> Optional.of(Boolean.toString(Booleans.parse(text))));
    static final Form AUTO_OR_BOOLEAN =
        new Form(
            "auto or " + Booleans.FORM,
            text ->
                text.equalsIgnoreCase("auto") ? Optional.of("auto") : BOOLEAN.stored.apply(text));

    static final Form SITES =
        new Form(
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

    static Form number(int min, int max) {
      return new Form(
          "a whole number from %s to %s".formatted(min, max),
          text ->
              firstOf("\\d{1,9}", text)
                  .filter(digits ->
                      Integer.parseInt(digits) >= min && Integer.parseInt(digits) <= max));
    }

    private static Optional<String> firstOf(String pattern, String... texts) {
      return Stream.of(texts).filter(text -> text.matches(pattern)).findFirst();
    }

    String read(String text) {
      try {
        return stored
            .apply(text.strip())
            .orElseThrow(() -> new InvalidValueException(words, text, ""));
      } catch (InvalidValueException e) {
        throw new IllegalArgumentException("expected " + words + ", " + e.found(), e);
      }
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // the formats are stateless
  private enum Key {
    PAUSED("false", Form.BOOLEAN),
    DEAD_AFTER("10m", Form.WAIT),
    DEGRADED_AFTER("30s", Form.WAIT),
    RECOVERED_AFTER("5m", Form.WAIT),
    COOLDOWN("10m", Form.WAIT),
    MIN_UPTIME("1m", Form.WAIT),
    TARGET_TIMEOUT("30s", Form.WAIT),
    MAX_MOVES("8", Form.number(1, 1_000)),
    MAX_DISK_PERCENT("80", Form.number(1, 100)),
    MAX_REPLICAS("0", Form.number(0, 65_535)),
    BALANCE_BYTES("auto", Form.AUTO_OR_BOOLEAN),
    MIN_UNEVEN_BYTES("256MiB", Form.SIZE),
    BACKGROUND_PERCENT(Integer.toString(BackgroundBudget.DEFAULT_PERCENT), Form.number(1, 100)),
    SITES("", Form.SITES),
    COLOCATE_LEADERS("false", Form.BOOLEAN);

    final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');
    final String byDefault;
    final Form form;

    Key(String byDefault, Form form) {
      this.byDefault = byDefault;
      this.form = form;
    }
  }

  /** The settings that have been set explicitly. */
  private final SortedMap<String, String> given;

  private PlacementSettings(SortedMap<String, String> given) {
    this.given = given;
  }

  public static PlacementSettings of(Placement record) {
    SortedMap<String, String> given = new TreeMap<>();
    record.getSettingsList().forEach(setting -> given.put(setting.getKey(), setting.getValue()));
    return new PlacementSettings(given);
  }

  /** Returns a copy of the record with its settings replaced by these. */
  public Placement into(Placement record) {
    Placement.Builder changed = record.toBuilder().clearSettings();
    given.forEach((key, value) -> changed.addSettingsBuilder().setKey(key).setValue(value));
    return changed.build();
  }

  /**
   * Returns a copy with one setting changed.
   *
   * @throws IllegalArgumentException if the key is unknown or the value is invalid; the message
   *     says what is expected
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
    SortedMap<String, String> changed = new TreeMap<>(given);
    String stored = known.form.read(value);
    changed.compute(key, (_, _) -> stored.isEmpty() ? null : stored);
    return new PlacementSettings(changed);
  }

  /** Returns these settings, with any that are not set explicitly taken from {@code others}. */
  public PlacementSettings over(PlacementSettings others) {
    SortedMap<String, String> merged = new TreeMap<>(others.given);
    merged.putAll(given);
    return new PlacementSettings(merged);
  }

  /** Returns every setting with its value or default, in the order of the manual. */
  public Map<String, String> all() {
    Map<String, String> all = new LinkedHashMap<>();
    Stream.of(Key.values()).forEach(key -> all.put(key.text, value(key)));
    return Collections.unmodifiableMap(all);
  }

  private String value(Key key) {
    return given.getOrDefault(key.text, key.byDefault);
  }

  private Duration duration(Key key) {
    return Durations.parse(value(key));
  }

  public boolean paused() {
    return Booleans.parse(value(Key.PAUSED));
  }

  /** Returns the health settings with the delays that are configured here. */
  public HealthSettings applyTo(HealthSettings health) {
    return health
        .withWaits(duration(Key.DEGRADED_AFTER), duration(Key.RECOVERED_AFTER), deadAfter())
        .withRememberedReturns(sites().isEmpty() ? Duration.ZERO : minUptime());
  }

  /**
   * Returns the zones that are declared as sites (data centres), in order of preference, or an
   * empty list if there are none.
   */
  public List<String> sites() {
    return namesIn(value(Key.SITES));
  }

  private static List<String> namesIn(String text) {
    return text.isEmpty() ? List.of() : Stream.of(text.split(",", -1)).map(String::strip).toList();
  }

  Duration deadAfter() {
    return duration(Key.DEAD_AFTER);
  }

  Duration cooldown() {
    return duration(Key.COOLDOWN);
  }

  Duration minUptime() {
    return duration(Key.MIN_UPTIME);
  }

  /**
   * Returns how long the destination of a replica move may be unreachable, full or failed before
   * the move is abandoned.
   */
  public Duration targetTimeout() {
    return duration(Key.TARGET_TIMEOUT);
  }

  int maxMoves() {
    return Integer.parseInt(value(Key.MAX_MOVES));
  }

  int maxDiskPercent() {
    return Integer.parseInt(value(Key.MAX_DISK_PERCENT));
  }

  /**
   * Returns the maximum number of replicas per node, or 0 to derive the limit from the node's heap
   * size.
   */
  int maxReplicas() {
    return Integer.parseInt(value(Key.MAX_REPLICAS));
  }

  /**
   * Returns whether to balance the groups' data sizes: {@code auto}, {@code true} or {@code false}.
   */
  String balanceBytes() {
    return value(Key.BALANCE_BYTES);
  }

  /**
   * Returns the percentage of time that slot migrations, snapshots and backups get regardless of
   * client load.
   */
  public int backgroundPercent() {
    return Integer.parseInt(value(Key.BACKGROUND_PERCENT));
  }

  boolean colocatesLeaders() {
    return Booleans.parse(value(Key.COLOCATE_LEADERS));
  }

  long minUnevenBytes() {
    return Sizes.parse(value(Key.MIN_UNEVEN_BYTES));
  }
}
