package dev.flotilla.control.cluster;

import java.util.regex.Pattern;

/** A part of a {@link Finding}, as it is said of one subject and of several. */
record Phrase(String one, String several) {
  private static final Pattern CHOICE = Pattern.compile("\\{([^|]*)\\|([^}]*)}");

  /**
   * @param pattern as in {@code "{its disk is|their disks are} full"}
   */
  static Phrase of(String pattern) {
    return new Phrase(
        CHOICE.matcher(pattern).replaceAll("$1"), CHOICE.matcher(pattern).replaceAll("$2"));
  }

  /** Words that fit any number. They are taken as they are, so they may come from outside. */
  static Phrase plain(String text) {
    return new Phrase(text, text);
  }

  /** Appends {@link #plain} words. */
  Phrase then(String text) {
    return then(plain(text));
  }

  Phrase then(Phrase next) {
    return new Phrase(one + next.one, several + next.several);
  }
}
