package dev.flotilla.launcher.setup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.proto.access.v1.AccessTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class InitialUsersTest {
  @TempDir private Path folder;

  private final Random random = new Random(1);
  private AccessTable table = AccessTable.getDefaultInstance();

  private AccessTable commit(UnaryOperator<AccessTable> change) {
    table = change.apply(table);
    return table;
  }

  private Map<String, String> finish() throws IOException {
    return new InitialUsers(folder, random).create(this::commit);
  }

  @Test
  void aRepeatChangesNothing() throws IOException {
    Map<String, String> tokens = finish();
    AccessTable first = table;
    assertThat(first.getEnabled()).isTrue();
    assertThat(finish()).containsOnlyKeys("root", "app").isEqualTo(tokens);
    assertThat(table).isEqualTo(first);
  }

  @Test
  void losingTheFileTwiceDoesNotLockTheApplicationOut() throws IOException {
    finish();
    ByteString inUse = table.getUsers(1).getTokenHashes(0);
    for (int loss = 0; loss < 2; loss++) {
      Files.delete(folder.resolve("app.token"));
      assertThat(finish()).containsKey("app");
    }
    assertThat(table.getUsers(1).getTokenHashesList()).hasSize(3).contains(inUse);
    assertThat(table.getUsers(0).getTokenHashesList()).hasSize(1);
  }

  @Test
  void aRemovedRoleOrUserIsNotRecreated() throws IOException {
    finish();
    commit(AccessChanges.removeRole("app"));
    Files.delete(folder.resolve("app.token"));
    finish();
    assertThat(table.getRolesList()).isEmpty();

    AccessTable withoutApp = commit(AccessChanges.removeUser("app"));
    assertThat(finish()).containsOnlyKeys("root");
    assertThat(table).isEqualTo(withoutApp);
  }

  @Test
  void aNewClusterReplacesTheFilesOfAnEarlierOne() throws IOException {
    Map<String, String> earlier = finish();
    table = AccessTable.getDefaultInstance();
    assertThat(finish().values()).hasSize(2).doesNotContainAnyElementsOf(earlier.values());
  }
}
