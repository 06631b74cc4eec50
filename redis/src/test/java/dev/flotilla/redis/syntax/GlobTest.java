package dev.flotilla.redis.syntax;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GlobTest {
  @ParameterizedTest
  @CsvSource({
    "h?llo, hello, true",
    "h?llo, hllo, false",
    "h*llo, hllo, true",
    "*ab, aab, true",
    "a*b*c, abcb, false",
    "h[ae]llo, hallo, true",
    "h[^e]llo, hello, false",
    "[z-a], m, true",
    "[\\]], ], true",
    "[ab, b, true",
    "[], a, false",
    "a\\*, a*, true",
    "a\\*, ab, false",
    "a\\, a\\, true",
    "*, '', true",
    "?, '', false"
  })
  void matchesAsRedisDoes(String pattern, String text, boolean matches) {
    assertThat(Glob.of(copyFromUtf8(pattern)).matches(copyFromUtf8(text))).isEqualTo(matches);
  }

  @Test
  void manyStarsDoNotMultiplyTheWork() {
    Glob pattern = Glob.of(copyFromUtf8("a*".repeat(500) + "b"));
    assertThat(pattern.matches(copyFromUtf8("a".repeat(4000)))).isFalse();
    assertThat(pattern.matches(copyFromUtf8("a".repeat(4000) + "b"))).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "user:*, ''",
    "*:77, :77",
    "long*a?bc*d, bc",
    "*a\\*b, a*b",
    "[abc\\]de]f, f",
    "*a[bcd, a"
  })
  void theLiteralInfixIsTheLongestRunAfterAWildcard(String pattern, String infix) {
    assertThat(Glob.of(copyFromUtf8(pattern)).literalInfix().toStringUtf8()).isEqualTo(infix);
  }

  @ParameterizedTest
  @CsvSource({"user:*, user:", "a\\*b?c, a*b", "[ab]c, ''", "plain, plain"})
  void theLiteralPrefixEndsAtTheFirstWildcard(String pattern, String prefix) {
    assertThat(Glob.of(copyFromUtf8(pattern)).literalPrefix().toStringUtf8()).isEqualTo(prefix);
  }

  @Test
  @Timeout(value = 5, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void longClassesAndRunsAreNotReadAgainForEachByte() {
    ByteString text = copyFromUtf8("a".repeat(4000));
    for (String pattern :
        List.of(
            "*[" + "b".repeat(40_000) + "]*",
            "*".repeat(60_000) + "b",
            "*" + "a".repeat(2000) + "b",
            "*" + "?".repeat(2000) + "b*")) {
      Glob glob = Glob.of(copyFromUtf8(pattern));
      for (int i = 0; i < 300; i++) {
        assertThat(glob.matches(text)).isFalse();
      }
    }
  }

  @Test
  void randomPatternsMatchAsRegularExpressionsDo() {
    List<String> elements = List.of("a", "b", "?", "[ab]", "[^a]", "*");
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 3000; i++) {
      // A long run of one letter makes the plain search give up.
      String run = "a".repeat(i % 10 == 0 ? random.nextInt(40, 200) : 0);
      StringBuilder pattern = new StringBuilder();
      StringBuilder text = new StringBuilder("b".repeat(i % 2));
      for (int j = random.nextInt(1, 7); j > 0; j--) {
        pattern.append(random.nextInt(3) == 0 ? run : "");
        pattern.append(elements.get(Math.min(random.nextInt(8), 5)));
        text.append(run.repeat(random.nextInt(2))).append("abc".charAt(random.nextInt(3)));
      }
      Glob glob = Glob.of(copyFromUtf8(pattern.toString()));
      boolean matches =
          text.toString().matches(pattern.toString().replace('?', '.').replaceAll("\\*+", ".*"));
      assertThat(glob.matches(copyFromUtf8(text.toString())))
          .as("%s %s", pattern, text)
          .isEqualTo(matches);
      if (matches) {
        assertThat(text)
            .startsWith(glob.literalPrefix().toStringUtf8())
            .contains(glob.literalInfix().toStringUtf8());
      }
    }
  }
}
