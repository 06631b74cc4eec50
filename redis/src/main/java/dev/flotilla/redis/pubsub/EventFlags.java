package dev.flotilla.redis.pubsub;

import org.jspecify.annotations.Nullable;

/**
 * A value of {@code notify-keyspace-events}.
 *
 * @param letters each once, in Redis's order, with {@code A} spelled out
 */
public record EventFlags(String letters) {

  private static final String OF_A = "g$lshzxetd";
  private static final String ORDER = OF_A + "nKE";

  /** What is reported while nobody has set it. Libraries then do not try to. */
  public static final String WHILE_UNSET = "Egx";

  /** The events that need no setting, but for {@code del}, which has no letter of its own. */
  static final EventFlags UNSET = new EventFlags("xE");

  /** Null if the text has a letter that is unknown, or asks for misses of keys. */
  public static @Nullable EventFlags parse(String text) {
    String wanted = text.replace("A", OF_A);
    if (!wanted.chars().allMatch(letter -> ORDER.indexOf(letter) >= 0)) {
      return null;
    }
    StringBuilder letters = new StringBuilder();
    ORDER.chars().filter(letter -> wanted.indexOf(letter) >= 0).forEach(letters::appendCodePoint);
    return new EventFlags(letters.toString());
  }

  /** As CONFIG GET gives it. */
  public String text() {
    return letters.replace(OF_A, "A");
  }

  boolean has(char letter) {
    return letters.indexOf(letter) >= 0;
  }

  /** Whether it asks for any event. */
  public boolean isOn() {
    return (has('K') || has('E')) && OF_A.concat("n").chars().anyMatch(c -> has((char) c));
  }

  /** Whether it asks for events that only the writer can name. */
  boolean needsNotes() {
    return isOn() && "g$lshztn".chars().anyMatch(c -> has((char) c));
  }

  /** Whether each of its letters is among those. */
  public boolean isWithin(String others) {
    return letters.chars().allMatch(letter -> others.indexOf(letter) >= 0);
  }
}
