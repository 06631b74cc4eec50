package dev.flotilla.simulation.backup;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.ParallelWork;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ObjectReference;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A target that goes down, and at whose writes the agent is killed. The agent may end after any
 * write, so each one must leave every backup with all its objects.
 */
public final class CheckedTarget implements Target {
  /** The agent's process ends. An Error, so that the agent does not catch it. */
  static final class AgentKilled extends Error {
    private static final long serialVersionUID = 1L;

    AgentKilled() {
      super("killed", null, false, false);
    }
  }

  private final World world;
  private final MemoryTarget objects = new MemoryTarget();

  /** Reads without faults. */
  private final Archive archive = new Archive(new ObjectStore(objects, null), ParallelWork.SERIAL);

  private boolean down;
  private int writesToKill;

  CheckedTarget(World world) {
    this.world = world;
  }

  Archive archive() {
    return archive;
  }

  public void setDown(boolean down) {
    this.down = down;
  }

  /** Kills the agent after its Nth put or delete from now; 0 = never. */
  public void killAgentAfter(int writes) {
    writesToKill = writes;
  }

  private void reach() throws IOException {
    if (down) {
      world.marks().hit(Mark.TARGET_DOWN);
      throw new IOException("connection refused");
    }
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    reach();
    objects.put(name, content);
    written(name, false);
  }

  @Override
  public void delete(String name) throws IOException {
    reach();
    objects.delete(name);
    written(name, true);
  }

  private void written(String name, boolean deleted) throws IOException {
    String generation = name.substring(0, name.indexOf('/'));
    boolean isManifest = name.startsWith(ObjectNames.backups(generation));
    world.marks().hitIf(deleted && isManifest, Mark.BACKUP_PRUNED);
    if (deleted || isManifest) {
      checkBackups(archive.generation(generation), (deleted ? "deleting " : "storing ") + name);
    }
    if (writesToKill > 0 && --writesToKill == 0) {
      throw new AgentKilled();
    }
  }

  private void checkBackups(Generation generation, String write) {
    Set<String> stored = new TreeSet<>();
    generation.objects().forEach(object -> stored.add(object.name()));
    Map<String, String> firstUser = new TreeMap<>();
    for (BackupManifest backup : generation.backups()) {
      for (ObjectReference object : ManifestObjects.objects(backup)) {
        if (!stored.contains(ObjectNames.objects(generation.name()) + object.getName())) {
          throw new Violation(
              "every backup is whole after each write",
              "%s lacks %s after %s".formatted(backup.getId(), object.getName(), write));
        }
        String first = firstUser.computeIfAbsent(object.getName(), _ -> backup.getId());
        world.marks().hitIf(!first.equals(backup.getId()), Mark.OBJECT_SHARED);
      }
    }
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    reach();
    return objects.get(name);
  }

  @Override
  public List<Listed> list(String folder) throws IOException {
    reach();
    return objects.list(folder);
  }

  @Override
  public String location() {
    return objects.location();
  }
}
