package dev.flotilla.backup.plugins;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

/** Contract tests for every backup {@code Target} implementation. */
abstract class TargetContract {
  /** An empty target. */
  abstract Target target() throws IOException;

  @Test
  void storesReplacesAndDeletes() throws IOException {
    try (Target target = target()) {
      assertThat(target.get("g/a")).isEmpty();
      target.put("g/a", new byte[] {1, 2});
      target.put("g/a", new byte[] {3});
      target.put("g/empty", new byte[0]);
      assertThat(target.get("g/a")).hasValue(new byte[] {3});
      assertThat(target.get("g/empty")).hasValue(new byte[0]);
      target.delete("g/a");
      target.delete("g/a");
      target.delete("never/there");
      assertThat(target.get("g/a")).isEmpty();
      assertThat(target.list("")).containsExactly(new Target.ObjectInfo("g/empty", 0));
    }
  }

  @Test
  void listsAFolderAtEveryDepthInOrder() throws IOException {
    try (Target target = target()) {
      assertThat(target.list("")).isEmpty();
      assertThat(target.directories()).isEmpty();
      for (String name :
          List.of("g/log/c/2", "gg/x", "g/inventory", "g/log/c/1", "top", "g/log-b")) {
        target.put(name, new byte[name.length()]);
      }
      assertThat(target.list("g/"))
          .map(Target.ObjectInfo::name)
          .containsExactly("g/inventory", "g/log-b", "g/log/c/1", "g/log/c/2");
      assertThat(target.list("g/log/")).map(Target.ObjectInfo::size).containsExactly(9L, 9L);
      assertThat(target.list("h/")).isEmpty();
      assertThat(target.directories()).containsExactly("g", "gg");
    }
  }

  @Test
  void takesLargeObjectsFromSeveralThreads() throws IOException {
    byte[] content = new byte[9 << 20];
    new Random(1).nextBytes(content);
    try (Target target = target();
        ExecutorService threads = Executors.newFixedThreadPool(3)) {
      new OrderedExecutor(threads, 3)
          .forEach(
              List.of("g/objects/a", "g/objects/b", "g/objects/c"),
              name -> {
                target.put(name, content);
                return target.get(name).orElseThrow();
              },
              (_, read) -> assertThat(Arrays.equals(read, content)).isTrue());
    }
  }
}
