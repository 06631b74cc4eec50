package dev.flotilla.redis.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OptionsTest {
  private static final String SYNTAX = "ERR syntax error";

  @Test
  void keywordsMatchIgnoringCaseAndAMismatchConsumesNothing() {
    Options options = after("CMD nx Count 7 days rest");
    assertThat(options.take("XX")).isFalse();
    assertThat(options.take("NX")).isTrue();
    assertThat(options.expect("COUNT").integer()).isEqualTo(7);
    assertThat(options.takeOneOf(List.of(TimeUnit.HOURS))).isNull();
    assertThat(options.takeOneOf(List.of(TimeUnit.values()))).isEqualTo(TimeUnit.DAYS);
    assertThat(options.keyword()).isEqualTo("REST");
    assertThat(options.take("REST")).isFalse();
    assertThat(options.rest()).isEmpty();
    options.expectEnd();
  }

  @Test
  void anOptionWithoutItsValuesIsNotTaken() {
    Options options = after("CMD LIMIT 1");
    assertThat(options.take("LIMIT", 2)).isFalse();
    assertThat(options.take("LIMIT", 1)).isTrue();
    assertThat(options.remaining()).isEqualTo(1);
  }

  @Test
  void missingAndFurtherArgumentsAreSyntaxErrors() {
    assertThatThrownBy(() -> after("CMD").next()).hasMessage(SYNTAX);
    assertThatThrownBy(() -> after("CMD").integer(0, 1, "ERR other")).hasMessage(SYNTAX);
    assertThatThrownBy(() -> after("CMD a b").next(Long.MAX_VALUE)).hasMessage(SYNTAX);
    assertThatThrownBy(() -> after("CMD a").require(2)).hasMessage(SYNTAX);
    assertThatThrownBy(() -> after("CMD a").expect("B")).hasMessage(SYNTAX);
    assertThatThrownBy(() -> after("CMD a").expectEnd()).hasMessage(SYNTAX);
  }

  @Test
  void badValuesHaveTheirOwnErrors() {
    assertThatThrownBy(() -> after("CMD x").integer()).hasMessage(Errors.NOT_AN_INTEGER);
    assertThatThrownBy(() -> after("CMD 2").integer(0, 1, "ERR other")).hasMessage("ERR other");
  }

  private static Options after(String line) {
    return new Options(Stream.of(line.split(" ")).map(ByteString::copyFromUtf8).toList(), 1);
  }
}
