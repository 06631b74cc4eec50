package dev.flotilla.control.cluster;

import java.util.regex.Pattern;

/** A fragment of the text of a {@link Finding}, in its singular and plural forms. */
record Phrase(String singular, String plural) {
  private static final Pattern CHOICE = Pattern.compile("\\{([^|]*)\\|([^}]*)}");

  /** Parses a pattern such as {@code "{its disk is|their disks are} full"}. */
  static Phrase of(String pattern) {
    return new Phrase(
        CHOICE.matcher(pattern).replaceAll("$1"), CHOICE.matcher(pattern).replaceAll("$2"));
  }

  /** Returns a phrase with one form. The text is not parsed, so it may be untrusted. */
  static Phrase plain(String text) {
    return new Phrase(text, text);
  }

  /** Appends literal text to both forms. */
  Phrase then(String text) {
    return then(plain(text));
  }

  Phrase then(Phrase next) {
    return new Phrase(singular + next.singular, plural + next.plural);
  }
}
