package dev.flotilla.system.behaviour;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Compares a release's recorded responses with this build's. New fields and headers are allowed; a
 * change in a list's length is a difference.
 */
final class Comparison {
  static final String UNNEEDED = "no longer needed: ";

  private static final Pattern INTENDED = Pattern.compile("(.+) => (\\S+) because \\S.*");

  /** A changed value. {@code fact} is its path, such as {@code body.keys[0].size}. */
  private record Difference(String step, String fact, String before, String now) {
    @Override
    public String toString() {
      return "%s => %s was %s, and is %s".formatted(step, fact, before, now);
    }
  }

  private final List<Pattern> varying;
  private final List<String> intended;

  /** Creates a comparison from the lines of {@code varying.txt} and {@code intended.txt}. */
  Comparison(List<String> varying, List<String> intended) {
    this.varying =
        varying.stream()
            .flatMap(
                line -> line.contains(" => ") ? Stream.of(line) : Arrays.stream(line.split(" +")))
            .map(Comparison::glob)
            .toList();
    this.intended = intended;
  }

  /**
   * Returns the unintended differences, and the lines of {@code intended.txt} that match no
   * difference.
   */
  List<String> problems(List<Answer> released, List<Answer> today) {
    List<Difference> found = new ArrayList<>();
    for (int i = 0; i < released.size(); i++) {
      compare(released.get(i).step(), "", released.get(i).facts(), today.get(i).facts(), found);
    }
    List<String> problems = new ArrayList<>();
    Set<Difference> unexplained = new LinkedHashSet<>(found);
    for (String line : intended) {
      Matcher parts = INTENDED.matcher(line);
      if (!parts.matches()) {
        problems.add("not of the form STEP => FACT because REASON: " + line);
        continue;
      }
      List<Difference> explained =
          found.stream()
              .filter(it -> glob(parts.group(1)).matcher(it.step()).matches())
              .filter(it -> glob(parts.group(2)).matcher(it.fact()).matches())
              .toList();
      explained.forEach(unexplained::remove);
      if (explained.isEmpty()) {
        problems.add(UNNEEDED + line);
      }
    }
    unexplained.forEach(difference -> problems.add(difference.toString()));
    return problems;
  }

  private void compare(
      String step, String fact, JsonNode before, JsonNode now, List<Difference> found) {
    if (before.equals(now)) {
      return;
    }
    boolean varies = varies(step, fact);
    if (varies && !now.isMissingNode() && (before.isNull() || now.isNull())) {
      return;
    }
    if (!type(before).equals(type(now)) || (!varies && before.isValueNode())) {
      found.add(new Difference(step, fact, shown(before), shown(now)));
    } else if (before.isObject()) {
      String prefix = fact.isEmpty() ? "" : fact + ".";
      before.forEachEntry(
          (name, value) -> compare(step, prefix + name, value, now.path(name), found));
    } else if (before.isArray() && !varies) {
      if (before.size() != now.size()) {
        found.add(new Difference(step, fact + ".length", "" + before.size(), "" + now.size()));
      }
      for (int i = 0; i < Math.min(before.size(), now.size()); i++) {
        compare(step, fact + "[" + i + "]", before.get(i), now.get(i), found);
      }
    }
  }

  private boolean varies(String step, String fact) {
    String name = fact.substring(fact.lastIndexOf('.') + 1);
    return varying.stream()
        .anyMatch(it ->
            it.pattern().contains(" => ")
                ? it.matcher(step + " => " + fact).matches()
                : it.matcher(name).matches() || it.matcher(fact).matches());
  }

  /**
   * Returns the JSON type. Integers are a separate type, because a client that expects one may fail
   * on a fraction.
   */
  private static String type(JsonNode value) {
    return value.isIntegralNumber() ? "integer" : value.getNodeType().name();
  }

  private static String shown(JsonNode value) {
    return value.isMissingNode() ? "gone" : value.toString();
  }

  private static Pattern glob(String text) {
    return Pattern.compile(
        Arrays.stream(text.split("\\*", -1)).map(Pattern::quote).collect(joining(".*")));
  }
}
