package dev.flotilla.launcher.habits;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Those options of Redis's SET for which Flotilla's own commands have a word.
 *
 * @param ttl with its unit; empty = none
 */
public record RedisSetOptions(String ttl, boolean ifAbsent, boolean ifPresent) {
  /** Empty if one of the words is no such option. */
  public static Optional<RedisSetOptions> parse(List<String> words) {
    String ttl = "";
    boolean ifAbsent = false;
    boolean ifPresent = false;
    int at = 0;
    while (at < words.size()) {
      String word = words.get(at++).toUpperCase(Locale.ROOT);
      if (word.equals("NX")) {
        ifAbsent = true;
      } else if (word.equals("XX")) {
        ifPresent = true;
      } else if (word.matches("EX|PX") && at < words.size() && words.get(at).matches("\\d{1,15}")) {
        ttl = words.get(at++) + (word.equals("EX") ? "s" : "ms");
      } else {
        return Optional.empty();
      }
    }
    return Optional.of(new RedisSetOptions(ttl, ifAbsent, ifPresent));
  }
}
