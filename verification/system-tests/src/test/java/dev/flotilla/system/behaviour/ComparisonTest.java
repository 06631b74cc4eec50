package dev.flotilla.system.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.json.Json;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ComparisonTest {
  private static final String RELEASED =
      "{'status':200,'header':{'allow':'GET'},'body':{'keys':[{'size':1,'revision':7}]}}";

  private static List<String> problems(String today, String... intended) {
    return new Comparison(List.of("term revision"), List.of(intended))
        .problems(answer(RELEASED), answer(today));
  }

  private static List<Answer> answer(String facts) {
    return List.of(new Answer("GET /v1/kv", Json.MAPPER.readTree(facts.replace('\'', '"'))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          200           | 201            | status was 200, and is 201
          'allow'       | 'other'        | header.allow was "GET", and is gone
          'size':1      | 'size':2       | body.keys[0].size was 1, and is 2
          'revision':7  | 'revision':'7' | body.keys[0].revision was 7, and is "7"
          'revision':7  | 'revision':7.5 | body.keys[0].revision was 7, and is 7.5
          'revision':7  | 'version':7    | body.keys[0].revision was 7, and is gone
          }]            | },{}]          | body.keys.length was 1, and is 2
          """)
  void aLostOrChangedFactIsNamed(String before, String now, String problem) {
    assertThat(problems(RELEASED.replace(before, now))).containsExactly("GET /v1/kv => " + problem);
  }

  @Test
  void addedFieldsAndVaryingValuesAreIgnored() {
    assertThat(problems(RELEASED.replace("'revision':7", "'revision':9,'more':true"))).isEmpty();
  }

  @Test
  void anIntendedDifferenceNeedsAReasonAndExplainsNothingElse() {
    String today = RELEASED.replace("200", "201");
    String line = "GET /v1/* => status because 200 was wrong";
    assertThat(problems(today, line)).isEmpty();
    assertThat(problems(today.replace("GET", "PUT"), line))
        .singleElement()
        .asString()
        .contains("allow");
    assertThat(problems(today, "GET /v1/kv => status")).hasSize(2);
    assertThat(problems(RELEASED, line)).containsExactly("no longer needed: " + line);
  }
}
