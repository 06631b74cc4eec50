package dev.flotilla.control.cluster;

import java.util.regex.Pattern;

/** A part of a {@link Finding}, as it is said of one subject and of several. */
record Wording(String one, String several) {
  private static final Pattern CHOICE = Pattern.compile("\\{([^|]*)\\|([^}]*)}");

  /**
   * @param pattern as in {@code "{its disk is|their disks are} full"}
   */
  static Wording of(String pattern) {
    return new Wording(
        CHOICE.matcher(pattern).replaceAll("$1"), CHOICE.matcher(pattern).replaceAll("$2"));
  }

  /** Words that fit any number. They are taken as they are, so they may come from outside. */
  static Wording plain(String text) {
    return new Wording(text, text);
  }

  /** Appends {@link #plain} words. */
  Wording then(String text) {
    return then(plain(text));
  }

  Wording then(Wording next) {
    return new Wording(one + next.one, several + next.several);
  }
}
