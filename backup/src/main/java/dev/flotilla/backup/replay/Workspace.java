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
 * need not survive a crash.
 *
 * @param engines opens a storage engine in a directory of the disk
 */
public record Workspace(Disk disk, Function<String, KvEngine> engines) {
  public static Workspace inMemory(Disk disk) {
    return new Workspace(disk, folder -> new InMemoryEngine(disk, folder));
  }

  public static Workspace onRocksDb(NioDisk disk, RocksDbResources resources) {
    return new Workspace(disk, folder -> new RocksDbEngine(disk.root(), folder, resources));
  }

  /** Opens an empty engine in a directory, deleting the directory's previous contents. */
  public KvEngine newEngine(String folder) throws IOException {
    return engines.apply(emptyFolder(folder));
  }

  public String emptyFolder(String folder) throws IOException {
    disk.deleteRecursively(folder);
    disk.createDirectories(folder);
    return folder;
  }
}
