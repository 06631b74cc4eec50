package dev.flotilla.redis.pubsub;

import org.jspecify.annotations.Nullable;

/**
 * A parsed value of Redis's {@code notify-keyspace-events} setting. The {@code letters} have no
 * duplicates and are in Redis's order, with the alias {@code A} expanded.
 */
public record EventFlags(String letters) {

  private static final String ALIAS_A_LETTERS = "g$lshzxetd";
  private static final String CANONICAL_ORDER = ALIAS_A_LETTERS + "nKE";

  /**
   * The value that CONFIG GET reports while the setting is unset. It names more events than {@link
   * #UNSET} enables, because some client libraries would otherwise send CONFIG SET to enable the
   * events that they need.
   */
  public static final String UNSET_TEXT = "Egx";

  /**
   * The flags in effect while the setting is unset. The {@code del} event is sent as well, but no
   * letter selects only that event.
   */
  static final EventFlags UNSET = new EventFlags("xE");

  /** Parses a value. Returns null for an unknown letter, or the unsupported key-miss events. */
  public static @Nullable EventFlags parse(String text) {
    String expanded = text.replace("A", ALIAS_A_LETTERS);
    if (!expanded.chars().allMatch(letter -> CANONICAL_ORDER.indexOf(letter) >= 0)) {
      return null;
    }
    StringBuilder letters = new StringBuilder();
    CANONICAL_ORDER
        .chars()
        .filter(letter -> expanded.indexOf(letter) >= 0)
        .forEach(letters::appendCodePoint);
    return new EventFlags(letters.toString());
  }

  /** Returns the value as CONFIG GET reports it. */
  public String text() {
    return letters.replace(ALIAS_A_LETTERS, "A");
  }

  boolean has(char letter) {
    return letters.indexOf(letter) >= 0;
  }

  /** Returns whether these flags enable any notification. */
  public boolean isEnabled() {
    return (has('K') || has('E'))
        && ALIAS_A_LETTERS.concat("n").chars().anyMatch(c -> has((char) c));
  }

  /**
   * Returns whether these flags enable events that cannot be inferred from a key's change, so that
   * the writer must list them in a {@link ChangeNote}.
   */
  boolean needsNotes() {
    return isEnabled() && "g$lshztn".chars().anyMatch(c -> has((char) c));
  }

  public boolean isSubsetOf(String others) {
    return letters.chars().allMatch(letter -> others.indexOf(letter) >= 0);
  }
}
