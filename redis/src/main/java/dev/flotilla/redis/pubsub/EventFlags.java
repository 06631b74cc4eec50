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
   * The flags in effect until the setting is first changed. Spring Session needs these, and fails
   * to start if it may not enable them.
   */
  public static final EventFlags DEFAULT = new EventFlags("gxE");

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

  /** Returns whether these flags enable events that are specific to a type, or {@code new}. */
  boolean hasTypedEvents() {
    return isEnabled() && "$lshztn".chars().anyMatch(c -> has((char) c));
  }

  boolean hasGenericEvents() {
    return isEnabled() && has('g');
  }

  boolean isSubsetOf(EventFlags others) {
    return letters.chars().allMatch(letter -> others.has((char) letter));
  }
}
