package dev.flotilla.client.exchange;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the body of a balancer's HTTP error. The client has no JSON library, and needs no more. */
public final class ProblemJson {
  private ProblemJson() {}

  /** Returns a member whose value is a string, or empty if the body is not a balancer's. */
  public static Optional<String> member(String json, String name) {
    Matcher member = Pattern.compile("\"" + name + "\":\"([^\"]*)\"").matcher(json);
    return member.find() ? Optional.of(member.group(1)) : Optional.empty();
  }
}
