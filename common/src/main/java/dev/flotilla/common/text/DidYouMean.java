package dev.flotilla.common.text;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;

/** Suggests a correction for a misspelled word, for use in error messages. */
public final class DidYouMean {
  private DidYouMean() {}

  /** Returns the closest candidate, if its edit distance is small for the word's length. */
  public static Optional<String> closestMatch(String word, Collection<String> candidates) {
    String best = null;
    int bestDistance = Math.max(2, word.length() / 3) + 1;
    for (String candidate : candidates) {
      int distance =
          editDistance(word.toLowerCase(Locale.ROOT), candidate.toLowerCase(Locale.ROOT));
      if (distance < bestDistance) {
        best = candidate;
        bestDistance = distance;
      }
    }
    return Optional.ofNullable(best);
  }

  /** Returns {@code " (did you mean x?)"}, or an empty string if no candidate is close. */
  public static String hint(String word, Collection<String> candidates) {
    return closestMatch(word, candidates).map(found -> " (did you mean " + found + "?)").orElse("");
  }

  /** Counts insertions, deletions, substitutions and transpositions of adjacent characters. */
  public static int editDistance(String a, String b) {
    int[][] cost = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        if (i == 0 || j == 0) {
          cost[i][j] = i + j;
          continue;
        }
        int replace = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
        int best =
            Math.min(cost[i - 1][j - 1] + replace, 1 + Math.min(cost[i - 1][j], cost[i][j - 1]));
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          best = Math.min(best, cost[i - 2][j - 2] + 1);
        }
        cost[i][j] = best;
      }
    }
    return cost[a.length()][b.length()];
  }
}
