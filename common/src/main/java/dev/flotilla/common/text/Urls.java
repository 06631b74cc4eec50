package dev.flotilla.common.text;

import java.util.regex.Pattern;

/** Keeps the passwords in URLs out of messages. */
public final class Urls {
  /**
   * The pattern reaches to the word's last {@code @}, because people do not encode a password's
   * signs.
   */
  private static final Pattern USER_INFO = Pattern.compile("(?<=://)[^\\s/]*:\\S*@");

  private Urls() {}

  /** Removes the user and password from each URL in the text. */
  public static String withoutPasswords(String text) {
    return USER_INFO.matcher(text).replaceAll("");
  }

  /** Returns whether an address, with or without a scheme, has a user or a password. */
  public static boolean hasUserInfo(String address) {
    return address.matches("(?s)(\\w[\\w+.-]*://[^/]*|(\\w[\\w+.-]*://)?[^/]*:(?!//).*)@.*");
  }
}
