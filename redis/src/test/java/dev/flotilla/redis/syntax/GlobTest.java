package dev.flotilla.redis.syntax;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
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
}
