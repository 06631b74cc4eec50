package dev.flotilla.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.replay.Workspace;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackupKeysTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "a/"})
  void aSlotOfSeveralPagesGivesEachKeyOfThePrefixOnce(String prefix) throws IOException {
    RecordedCluster cluster = RecordedCluster.of(2);
    List<String> names = List.of("a{t}", "a/{t}1", "a/{t}2", "a/{t}3", "a/x", "a/y", "b/{t}");
    names.forEach(name -> cluster.put(name, "v".repeat(150_000)));
    Workspace workspace = RecordedCluster.workspace();
    assertThat(RecordedCluster.undelete(cluster.replay(workspace), workspace, prefix))
        .containsOnlyKeys(names.stream().filter(name -> name.startsWith(prefix)).toList());
  }
}
