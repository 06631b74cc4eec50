package dev.flotilla.backup.replay;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.NioDisk;
import java.io.IOException;
import java.util.function.Function;

/**
 * Scratch space in which restores and recoveries replay logs and build new states. Its contents
 * need not survive a crash. {@code engines} opens a storage engine in a directory of the disk.
 */
public record Workspace(Disk disk, Function<String, KvEngine> engines) {
  public static Workspace inMemory(Disk disk) {
    return new Workspace(disk, directory -> new InMemoryEngine(disk, directory));
  }

  public static Workspace onRocksDb(NioDisk disk, RocksDbResources resources) {
    return new Workspace(disk, directory -> new RocksDbEngine(disk.root(), directory, resources));
  }

  /** Opens an empty engine in a directory, deleting the directory's previous contents. */
  public KvEngine newEngine(String directory) throws IOException {
    return engines.apply(createEmptyDirectory(directory));
  }

  public String createEmptyDirectory(String directory) throws IOException {
    disk.deleteRecursively(directory);
    disk.createDirectories(directory);
    return directory;
  }
}
