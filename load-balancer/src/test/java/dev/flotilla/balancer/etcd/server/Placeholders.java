package dev.flotilla.balancer.etcd.server;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Placeholders for values that vary between runs, in requests and expected responses.
 *
 * <ul>
 *   <li>{@code <rev+N>}: the store's first revision plus N
 *   <li>{@code <lease:N>}: the Nth lease id that the server generated
 *   <li>{@code <b64:TEXT<hex:N>>}: base64 of a key that ends in that id in hex
 *   <li>{@code <ttl:N>}: 1 to N
 *   <li>{@code <cluster>}, {@code <member>}, {@code <term>}, {@code <int>}: a quoted integer
 *   <li>{@code <number>}: an unquoted integer
 *   <li>{@code <any>}: any value
 *   <li>{@code <has:TEXT>}: a string that contains TEXT
 *   <li>{@code <like:TEXT>}: any non-empty string; TEXT is what etcd returned
 *   <li>{@code <repeat:S:N>}: S repeated N times
 * </ul>
 */
final class Placeholders {
  private static final JsonMapper JSON = new JsonMapper();
  private static final long FIRST_REVISION = 1;
  private static final Pattern REPEAT = Pattern.compile("<repeat:(.*?):(\\d+)>");
  private static final Pattern LEASE = Pattern.compile("<lease:(.)>");
  private static final Pattern REVISION = Pattern.compile("<rev([+-]\\d+)>");
  private static final Pattern KEY = Pattern.compile("<b64:(.*)<hex:(.)>>");

  /** Lease ids by their number. */
  private final Map<String, Long> leases = new HashMap<>();

  /** Puts values in place of the placeholders of a request's text. */
  String fill(String text) {
    String filled =
        KEY.matcher(text)
            .replaceAll(key -> base64(key.group(1) + Long.toHexString(lease(key.group(2)))));
    filled =
        REPEAT
            .matcher(filled)
            .replaceAll(each -> each.group(1).repeat(Integer.parseInt(each.group(2))));
    filled = LEASE.matcher(filled).replaceAll(each -> Long.toString(lease(each.group(1))));
    return REVISION
        .matcher(filled)
        .replaceAll(each -> Long.toString(FIRST_REVISION + Long.parseLong(each.group(1))));
  }

  private long lease(String number) {
    Long id = leases.get(number);
    if (id == null) {
      throw new AssertionError("no lease " + number + " is known yet");
    }
    return id;
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /**
   * Returns the first difference, or null if there is none. Records lease ids when they first
   * appear.
   */
  @Nullable String difference(@Nullable JsonNode expected, @Nullable JsonNode actual, String at) {
    if (expected == null || actual == null) {
      return at
          + (actual == null ? " is missing, expected " + expected : " is too much: " + actual);
    }
    if (expected.isObject() && actual.isObject()) {
      List<String> names = new ArrayList<>(expected.propertyNames());
      actual.propertyNames().stream().filter(name -> !expected.has(name)).forEach(names::add);
      for (String name : names) {
        String found = difference(expected.get(name), actual.get(name), at + "." + name);
        if (found != null) {
          return found;
        }
      }
      return null;
    }
    if (expected.isArray() && actual.isArray()) {
      return differenceOfLists(elements(expected, at), elements(actual, at), at);
    }
    boolean same =
        expected.equals(actual)
            || (expected.isString()
                && expected.stringValue().startsWith("<")
                && matches(expected.stringValue(), actual));
    return same ? null : at + ": expected " + expected + ", got " + shortened(actual);
  }

  @Nullable String differenceOfLists(List<JsonNode> expected, List<JsonNode> actual, String at) {
    for (int i = 0; i < Math.max(expected.size(), actual.size()); i++) {
      String found =
          difference(
              i < expected.size() ? expected.get(i) : null,
              i < actual.size() ? actual.get(i) : null,
              at + "[" + i + "]");
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  private List<JsonNode> elements(JsonNode list, String at) {
    boolean unordered = at.endsWith(".keys") || at.endsWith(".leases");
    List<JsonNode> elements = new ArrayList<>();
    (unordered ? JSON.readTree(fill(list.toString())) : list).forEach(elements::add);
    if (unordered) {
      elements.sort(Comparator.comparing(JsonNode::toString));
    }
    return elements;
  }

  private boolean matches(String expected, JsonNode actual) {
    if (expected.equals("<any>")) {
      return true;
    }
    if (expected.equals("<number>")) {
      return actual.isIntegralNumber();
    }
    if (!actual.isString()) {
      return false;
    }
    String text = actual.stringValue();
    if (expected.startsWith("<has:")) {
      return text.contains(expected.substring(5, expected.length() - 1));
    }
    if (expected.startsWith("<like:")) {
      return !text.isEmpty();
    }
    Matcher key = KEY.matcher(expected);
    if (key.matches()) {
      String decoded = new String(Base64.getDecoder().decode(text), StandardCharsets.ISO_8859_1);
      return decoded.startsWith(key.group(1))
          && isLease(key.group(2), decoded.substring(key.group(1).length()), 16);
    }
    if (!text.matches("\\d+")) {
      return false;
    }
    if (expected.startsWith("<lease:")) {
      return isLease(expected.substring(7, 8), text, 10);
    }
    if (expected.startsWith("<ttl:")) {
      long most = Long.parseLong(expected.substring(5, expected.length() - 1));
      return Long.parseLong(text) >= 1 && Long.parseLong(text) <= most;
    }
    return !expected.startsWith("<rev") || fill(expected).equals(text);
  }

  private boolean isLease(String number, String text, int radix) {
    long id = Long.parseLong(text, radix);
    Long known = leases.putIfAbsent(number, id);
    return id > 0 && (known == null || known == id);
  }

  static String shortened(JsonNode value) {
    String text = value.toString();
    return text.length() < 300 ? text : text.substring(0, 300) + "...";
  }
}
