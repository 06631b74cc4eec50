package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.env.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksDbEngineTest extends KvEngineContract {
  private static final String STORE = "groups/g1/state";

  @TempDir private Path root;

  @AutoClose private final RocksDbResources resources = new RocksDbResources();

  @Override
  KvEngine open() {
    return new RocksDbEngine(root, STORE, resources);
  }

  final KvEngine otherStore() {
    return new RocksDbEngine(root, "groups/g2/state", resources);
  }

  /**
   * Required because the write-back cache may drop records once they are written to this engine.
   */
  @Test
  void aScanOfASeriesSeesWhatAnotherThreadHasWrittenBeforeIt() {
    try (KvEngine engine = otherStore()) {
      List<byte[]> found = new ArrayList<>();
      engine.scanSeries(() -> {
        engine.scan(bytes("a"), bytes("b"), (key, _) -> found.add(key));
        CompletableFuture.runAsync(() -> engine.write(new KvBatch().put(bytes("c"), bytes("1"))))
            .join();
        engine.scan(bytes("c"), bytes("d"), (key, _) -> found.add(key));
      });
      assertThat(found).containsExactly(bytes("c"));
    }
  }

  /** Simulates a crash. Closing discards the memtable, so only flushed data survives. */
  @Override
  void crash(KvEngine engine) {
    engine.close();
  }

  @Override
  String emptyFolder(String name) throws IOException {
    Files.createDirectories(root.resolve("snapshots").resolve(name));
    return "snapshots/" + name;
  }

  @Override
  List<String> files(String folder) throws IOException {
    return EngineDirectory.list(root.resolve(folder)).stream()
        .map(path -> path.getFileName().toString())
        .toList();
  }

  @Override
  void addFile(String folder, String name) throws IOException {
    Files.writeString(root.resolve(folder).resolve(name), "not yours");
  }

  @Override
  void damage(String folder) throws IOException {
    for (Path file : EngineDirectory.list(root.resolve(folder))) {
      if (file.getFileName().toString().startsWith("MANIFEST-")) {
        Files.writeString(file, "damaged");
      }
    }
  }

  /**
   * H33, H42: this test and the next recreate the disk states that an interrupted install can
   * leave.
   */
  @Test
  void h42_anInstallCutOffBeforeTheSwitchLeavesTheOldState() throws Exception {
    String checkpoint = checkpointOf("new");
    fillStore("old");
    Path home = root.resolve(STORE);
    Path half = Files.createDirectory(home.resolve("db-2"));
    Path some = EngineDirectory.list(root.resolve(checkpoint)).getFirst();
    Files.copy(some, half.resolve(some.getFileName()));
    Files.writeString(home.resolve("ACTIVE.next"), "db-");
    Files.createDirectory(home.resolve("scratch"));
    try (KvEngine engine = open()) {
      assertThat(engine.get(bytes("old"))).isNotNull();
      assertThat(names(home)).containsExactly("ACTIVE", "db-1");
      engine.install(checkpoint);
      assertThat(engine.get(bytes("new"))).isNotNull();
      assertThat(engine.get(bytes("old"))).isNull();
      assertThat(names(home)).containsExactly("ACTIVE", "db-2");
    }
  }

  @Test
  void h42_anInstallCutOffAfterTheSwitchHasTheNewState() throws Exception {
    String checkpoint = checkpointOf("new");
    fillStore("old");
    Path home = root.resolve(STORE);
    Path old = home.resolve("db-1");
    Path kept = root.resolve("kept");
    copy(old, kept);
    try (KvEngine engine = open()) {
      engine.install(checkpoint);
    }
    copy(kept, old); // the old generation was not deleted yet
    try (KvEngine engine = open()) {
      assertThat(engine.get(bytes("new"))).isNotNull();
      assertThat(engine.get(bytes("old"))).isNull();
      assertThat(names(home)).containsExactly("ACTIVE", "db-2");
      engine.install(checkpoint);
      assertThat(engine.get(bytes("new"))).isNotNull();
    }
  }

  /** RocksDB would use the freed native objects, and crash the process. */
  @Test
  void noStoreOpensAfterTheSharedResourcesAreClosed() {
    RocksDbResources closed = new RocksDbResources();
    closed.close();

    assertThatThrownBy(() -> new RocksDbEngine(root, "late", closed))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("closed");
  }

  @Test
  void anInterruptedFirstOpenStartsOverWithAnEmptyStore() throws Exception {
    Path home = root.resolve("another/state");
    Files.createDirectories(home.resolve("db-1"));
    Files.writeString(home.resolve("db-1").resolve("CURRENT"), "half");
    Files.writeString(home.resolve("ACTIVE.next"), "db-1");
    try (KvEngine engine = new RocksDbEngine(root, "another/state", resources)) {
      assertThat(engine.get(bytes("a"))).isNull();
    }
  }

  @Test
  void aLostDatabaseIsNotTakenForAnEmptyOne() throws Exception {
    Path home = root.resolve("another/state");
    try (KvEngine engine = new RocksDbEngine(root, "another/state", resources)) {
      engine.flush();
    }
    FileTree.delete(home.resolve("db-1"));
    assertThatThrownBy(() -> new RocksDbEngine(root, "another/state", resources))
        .isInstanceOf(EngineException.class);
    Files.createDirectory(home.resolve("db-1"));
    assertThatThrownBy(() -> new RocksDbEngine(root, "another/state", resources))
        .isInstanceOf(EngineException.class);
    Files.delete(home.resolve("ACTIVE"));
    Files.createDirectory(home.resolve("db-2"));
    assertThatThrownBy(() -> new RocksDbEngine(root, "another/state", resources))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("no ACTIVE");
  }

  /** Existing files may be deleted only after an interrupted first start. */
  @Test
  void aStoreWhoseActiveFileIsLostKeepsItsData() throws Exception {
    Path home = root.resolve(STORE);
    fillStore("kept");
    Files.delete(home.resolve("ACTIVE"));
    try (KvEngine engine = open()) {
      assertThat(engine.get(bytes("kept"))).isNotNull();
      engine.install(checkpointOf("new"));
    }
    Files.delete(home.resolve("ACTIVE"));
    try (KvEngine engine = open()) {
      assertThat(engine.get(bytes("new"))).isNotNull();
      assertThat(names(home)).containsExactly("ACTIVE", "db-2");
    }
  }

  /** If a crash left ACTIVE.next beside db-1, the next start would delete the data. */
  @Test
  void restoringActiveNeverLooksLikeAFirstStart() throws Exception {
    Path home = Files.createDirectories(root.resolve("another/db-1")).getParent();
    try (WatchService watcher = home.getFileSystem().newWatchService()) {
      home.register(watcher, StandardWatchEventKinds.ENTRY_CREATE);
      assertThat(new EngineDirectory(home).active()).isEqualTo(home.resolve("db-1"));
      WatchKey created = watcher.poll(30, TimeUnit.SECONDS);
      assertThat(created.pollEvents())
          .isNotEmpty()
          .noneMatch(event -> event.context().toString().equals("ACTIVE.next"));
    }
  }

  @Test
  void aFirstStartStaysMarkedWhileItsLeftoversAreDeleted() throws Exception {
    Path home = root.resolve("another");
    EngineDirectory folders = new EngineDirectory(home);
    Files.createDirectory(folders.beginFirstGeneration());
    folders.clean(folders.active());
    assertThat(names(home)).containsExactly("ACTIVE.next");
  }

  @Test
  void enginesThatShareResourcesCloseAndReopenIndependently() throws Exception {
    KvEngine[] engines = new KvEngine[9];
    for (int i = 0; i < engines.length; i++) {
      engines[i] = new RocksDbEngine(root, "n" + i, resources);
      engines[i].write(new KvBatch().put(bytes("node"), bytes("n" + i)));
    }
    for (int i = 0; i < engines.length; i++) {
      engines[i].flush();
      engines[i].close();
      try (KvEngine again = new RocksDbEngine(root, "n" + i, resources)) {
        assertThat(text(again.get(bytes("node")))).isEqualTo("n" + i);
      }
    }
  }

  private String checkpointOf(String key) throws IOException {
    String folder = emptyFolder("of-" + key);
    try (KvEngine engine = new RocksDbEngine(root, "elsewhere-" + key, resources)) {
      engine.write(new KvBatch().put(bytes(key), bytes("1")));
      engine.checkpoint(folder);
    }
    return folder;
  }

  private void fillStore(String key) {
    closeEngine();
    try (KvEngine engine = open()) {
      engine.write(new KvBatch().put(bytes(key), bytes("1")));
      engine.flush();
    }
  }

  private static List<String> names(Path folder) throws IOException {
    return EngineDirectory.list(folder).stream()
        .map(path -> path.getFileName().toString())
        .toList();
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    for (Path file : EngineDirectory.list(from)) {
      Files.copy(file, to.resolve(file.getFileName()));
    }
  }
}
