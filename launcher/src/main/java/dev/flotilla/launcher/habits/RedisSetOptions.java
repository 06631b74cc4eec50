package dev.flotilla.launcher.habits;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The options of the Redis SET command that have an equivalent in Flotilla's command line: EX, PX,
 * NX and XX.
 *
 * @param ttl the TTL with its unit, such as {@code 30s}, or an empty string if there is none
 */
public record RedisSetOptions(String ttl, boolean ifAbsent, boolean ifPresent) {
  /**
   * Parses the arguments that follow SET's value. Returns empty if any argument is not a supported
   * option.
   */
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
