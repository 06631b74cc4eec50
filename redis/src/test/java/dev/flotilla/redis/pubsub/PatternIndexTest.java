package dev.flotilla.redis.pubsub;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Glob;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PatternIndexTest {
  private final PatternIndex index = new PatternIndex();
  private final SplittableRandom random = new SplittableRandom(1);

  @Test
  void aChannelIsTestedOnlyAgainstThePatternsWithItsPrefix() {
    IntStream.range(0, 5_000).forEach(i -> index.add(copyFromUtf8("actor:" + i + ":*")));
    index.add(copyFromUtf8("*:state"));

    assertThat(index.candidates(copyFromUtf8("actor:42:state")))
        .map(pattern -> pattern.text().toStringUtf8())
        .containsExactlyInAnyOrder("actor:42:*", "*:state");
  }

  @Test
  void theMatchesAreThoseOfAScanInTheOrderOfSubscription() {
    Set<ByteString> subscribed = new LinkedHashSet<>();
    for (int i = 0; i < 3_000; i++) {
      ByteString pattern = textOf("ab*?[]\\");
      if (subscribed.add(pattern)) {
        index.add(pattern);
      } else {
        subscribed.remove(pattern);
        index.remove(pattern);
      }
      ByteString channel = textOf("ab*\\");

      assertThat(index.matching(channel))
          .isEqualTo(subscribed.stream().filter(each -> Glob.of(each).matches(channel)).toList());
    }
  }

  private ByteString textOf(String alphabet) {
    StringBuilder text = new StringBuilder();
    random
        .ints(random.nextInt(5), 0, alphabet.length())
        .forEach(letter -> text.append(alphabet.charAt(letter)));
    return copyFromUtf8(text.toString());
  }
}
