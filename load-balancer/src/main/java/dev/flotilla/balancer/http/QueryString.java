package dev.flotilla.balancer.http;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The parameters of a query string, as bytes. */
public final class QueryString {
  private final Map<String, byte[]> parameters = new HashMap<>();

  private QueryString() {}

  /** Parses a raw query. An unknown, repeated or badly encoded parameter fails with 400. */
  public static QueryString parse(@Nullable String raw, Set<String> known) {
    QueryString query = new QueryString();
    if (raw == null || raw.isEmpty()) {
      return query;
    }
    byte[] bytes = raw.getBytes(StandardCharsets.ISO_8859_1);
    int from = 0;
    while (from < bytes.length) {
      int to = PercentCoding.indexOf(bytes, (byte) '&', from, bytes.length);
      if (to > from) {
        int equals = PercentCoding.indexOf(bytes, (byte) '=', from, to);
        String name = text(PercentCoding.decode(bytes, from, equals, /* plusIsSpace= */ true));
        if (!known.contains(name)) {
          throw HttpProblem.badRequest("there is no parameter " + JsonBody.truncate(name));
        }
        byte[] value =
            PercentCoding.decode(bytes, Math.min(equals + 1, to), to, /* plusIsSpace= */ true);
        if (query.parameters.put(name, value) != null) {
          throw HttpProblem.badRequest("the parameter " + name + " is given twice");
        }
      }
      from = to + 1;
    }
    return query;
  }

  public byte[] bytes(String name) {
    byte[] value = parameters.get(name);
    return value == null ? new byte[0] : Arrays.copyOf(value, value.length);
  }

  public Optional<String> text(String name) {
    return Optional.ofNullable(parameters.get(name)).map(QueryString::text);
  }

  /** Returns a boolean parameter, or false if it is absent. Another value fails with 400. */
  public boolean flag(String name) {
    return text(name).map(value -> RequestValues.flag(name, value)).orElse(false);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
