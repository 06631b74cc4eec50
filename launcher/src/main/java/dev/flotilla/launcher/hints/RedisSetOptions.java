package dev.flotilla.launcher.hints;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The options of the Redis SET that Flotilla's command line can express: EX, PX, NX and XX.
 *
 * @param ttl the TTL with its unit, such as {@code 30s}, or an empty string if there is none
 */
public record RedisSetOptions(String ttl, boolean ifAbsent, boolean ifPresent) {
  /** Parses the arguments after SET's value. Returns empty if any is not a supported option. */
  public static Optional<RedisSetOptions> parse(List<String> arguments) {
    String ttl = "";
    boolean ifAbsent = false;
    boolean ifPresent = false;
    int index = 0;
    while (index < arguments.size()) {
      String option = arguments.get(index++).toUpperCase(Locale.ROOT);
      if (option.equals("NX")) {
        ifAbsent = true;
      } else if (option.equals("XX")) {
        ifPresent = true;
      } else if (option.matches("EX|PX")
          && index < arguments.size()
          && arguments.get(index).matches("\\d{1,15}")) {
        ttl = arguments.get(index++) + (option.equals("EX") ? "s" : "ms");
      } else {
        return Optional.empty();
      }
    }
    return Optional.of(new RedisSetOptions(ttl, ifAbsent, ifPresent));
  }
}
