package dev.flotilla.transfer.resp;

import dev.flotilla.transfer.TransferException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A URL that names Redis Sentinels and their master, in the form {@code
 * redis+sentinel://a,b/master/0} or in Lettuce's form {@code redis-sentinel://a,b/0#master}. Each
 * Sentinel's address carries the URL's credentials and database, which apply to the master.
 */
public record SentinelUrl(List<RedisAddress> sentinels, String master) {
  private static final int DEFAULT_PORT = 26_379;
  private static final String SCHEME = "(?i)(?<scheme>(?:redis|valkey)s?)[+-]sentinel://";
  private static final String SERVERS = SCHEME + "(?<login>(?:.*@)?)(?<hosts>[^/@#?]+)";
  private static final String MASTER = "(?<master>[^/@#?\\s]+)";
  private static final String DATABASE = "(?<database>(?:/\\d{0,5})?)";
  private static final List<Pattern> FORMS =
      List.of(
          Pattern.compile(SERVERS + "/" + MASTER + DATABASE),
          Pattern.compile(SERVERS + DATABASE + "#" + MASTER));

  public static boolean hasSentinelScheme(String url) {
    return url.matches("(?is)[a-z+-]*sentinel://.*");
  }

  /**
   * Parses a URL, or throws a {@link TransferException} that names the {@code option}, and omits
   * the password.
   */
  public static SentinelUrl parse(String option, String url) {
    Matcher parts =
        FORMS.stream()
            .map(form -> form.matcher(url))
            .filter(Matcher::matches)
            .findFirst()
            .orElseThrow(() -> malformed(option));
    List<RedisAddress> sentinels = new ArrayList<>();
    for (String host : parts.group("hosts").split(",", -1)) {
      String server = host.matches(".*:\\d+") ? host : host + ":" + DEFAULT_PORT;
      try {
        sentinels.add(
            RedisAddress.parse(
                option,
                parts.group("scheme")
                    + "://"
                    + parts.group("login")
                    + server
                    + parts.group("database")));
      } catch (TransferException plainUrlError) {
        throw malformed(option);
      }
    }
    return new SentinelUrl(sentinels, parts.group("master"));
  }

  private static TransferException malformed(String option) {
    return TransferException.usage(
        option
            + " takes Sentinels as redis+sentinel://[[USER]:PASSWORD@]HOST[:PORT][,HOST[:PORT]...]/MASTER[/DATABASE].",
        "For TLS, begin with rediss+sentinel://. The password is the master's.");
  }
}
