package dev.flotilla.system.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.server.json.Json;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

final class ColumnsTest {
  private static final String STEP = "flotilla du";
  private static final List<String> RELEASED = List.of(STEP + " => BYTES | WITH TTL | FOLDER");

  private static List<String> printed(String step, String heads) {
    ObjectNode facts = Json.MAPPER.createObjectNode().put("exit", 0);
    ArrayNode out = facts.putArray("out").add("A sentence precedes the table.");
    Object[] cells = heads.replaceAll("[^,]+", "a wide cell").split(",", -1);
    for (String line : new Table(heads.split(",", -1)).row(cells).lines(UnaryOperator.identity())) {
      out.add(line);
    }
    return Columns.of(List.of(new Answer(step, facts)));
  }

  private static List<String> failed(String error) {
    ObjectNode facts = Json.MAPPER.createObjectNode().put("exit", 2).put("err", error);
    return Columns.of(List.of(new Answer(STEP, facts)));
  }

  @Test
  void onlyColumnHeadersAreRecorded() {
    assertThat(printed(STEP, ">BYTES,WITH TTL,FOLDER")).isEqualTo(RELEASED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SIZE,WITH TTL,FOLDER",
        "BYTES,WITH TTL,FOLDER NAME",
        "BYTES,FOLDER",
        "BYTES,WITH TTL",
        "KEYS,BYTES,WITH TTL,FOLDER",
        "BYTES,KEYS,WITH TTL,FOLDER",
        "WITH TTL,BYTES,FOLDER"
      })
  void aRenamedRemovedInsertedOrMovedColumnIsReported(String heads) {
    assertThat(Columns.broken(RELEASED, printed(STEP, heads))).isEqualTo(RELEASED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"BYTES,WITH TTL,FOLDER", "BYTES,WITH TTL,FOLDER,P99"})
  void aColumnMayBeAddedAtTheEnd(String heads) {
    assertThat(Columns.broken(RELEASED, printed(STEP, heads))).isEmpty();
  }

  @Test
  void theTableOfAnotherCommandIsNoSubstitute() {
    List<String> today = printed("flotilla scan", "BYTES,WITH TTL,FOLDER");
    assertThat(Columns.broken(RELEASED, today)).isEqualTo(RELEASED);
  }

  @Test
  void onlyACommandThatTheReleaseLacksIsLeftOut() {
    assertThat(failed("Unmatched arguments from index 0: 'du', '-c', 'cluster.yaml'")).isEmpty();
    assertThatThrownBy(() -> failed("Unknown option: '--depth'")).hasMessageContaining(STEP);
  }
}
