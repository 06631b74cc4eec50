package dev.flotilla.simulation.backup;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ObjectReference;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * An in-memory target (backup storage location) that injects outages, corrupts backups, and kills
 * the agent (the backup process) after a write. Because the agent may die after any write, this
 * class checks that each write leaves every backup with all its objects, and never removes the last
 * intact backup. Backups are grouped by generation, the history of a cluster between two restores.
 */
public final class CheckedTarget implements Target {
  /**
   * Simulates the death of the agent's process. Extends {@link Error} so that the agent does not
   * catch it.
   */
  static final class AgentKilled extends Error {
    private static final long serialVersionUID = 1L;

    AgentKilled() {
      super("killed", null, false, false);
    }
  }

  /** The simulation run, whose coverage marks count the noteworthy situations that it reaches. */
  private final World world;

  private final MemoryTarget objects = new MemoryTarget();

  /** A view of the stored backups that bypasses fault injection. */
  private final Archive archive =
      new Archive(new ObjectStore(objects, null), OrderedExecutor.SERIAL);

  /** The original contents of the currently corrupted objects, by name. */
  private final SortedMap<String, byte[]> originals = new TreeMap<>();

  private final Consumer<String> onPruned;

  private boolean damaging;
  private boolean down;
  private int writesUntilKill;

  /**
   * Creates an empty target.
   *
   * @param onPruned receives the id of each backup that is deleted
   */
  CheckedTarget(World world, Consumer<String> onPruned) {
    this.onPruned = onPruned;
    this.world = world;
  }

  Archive archive() {
    return archive;
  }

  public void setDown(boolean down) {
    this.down = down;
  }

  /**
   * Kills the agent after the given number of further puts and deletes, or never if the number is
   * 0.
   */
  public void killAgentAfter(int writes) {
    writesUntilKill = writes;
  }

  /** Starts flipping one bit in each new backup, in an object that no other backup shares. */
  public void damageNewBackups() {
    damaging = true;
  }

  public void repair() {
    damaging = false;
    originals.forEach(objects::put);
    originals.clear();
  }

  private void damageNewest(Generation generation) {
    List<ObjectReference> unshared =
        new ArrayList<>(ManifestObjects.objects(generation.backups().getLast()));
    generation.backups().reversed().stream()
        .skip(1)
        .forEach(earlier -> unshared.removeAll(ManifestObjects.objects(earlier)));
    if (!unshared.isEmpty()) {
      String name = ObjectNames.objects(generation.name()) + unshared.getFirst().getName();
      byte[] content = objects.get(name).orElseThrow();
      if (originals.putIfAbsent(name, content.clone()) == null) {
        content[content.length / 2] ^= 1;
        objects.put(name, content);
        world.coverage().hit(CoverageMark.BACKUP_DAMAGED);
      }
    }
  }

  private boolean hasIntactBackup(String generation) throws IOException {
    return archive.generation(generation).backups().stream()
        .anyMatch(backup ->
            ManifestObjects.objects(backup).stream()
                .noneMatch(
                    it -> originals.containsKey(ObjectNames.objects(generation) + it.getName())));
  }

  private void requireReachable() throws IOException {
    if (down) {
      world.coverage().hit(CoverageMark.TARGET_DOWN);
      throw new IOException("connection refused");
    }
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    requireReachable();
    objects.put(name, content);
    afterWrite(name, /* deleted= */ false);
  }

  @Override
  public void delete(String name) throws IOException {
    requireReachable();
    objects.delete(name);
    afterWrite(name, /* deleted= */ true);
  }

  private void afterWrite(String name, boolean deleted) throws IOException {
    String generation = name.substring(0, name.indexOf('/'));
    boolean isManifest = name.startsWith(ObjectNames.backups(generation));
    originals.remove(name);
    if (deleted && isManifest) {
      world.coverage().hit(CoverageMark.BACKUP_PRUNED);
      onPruned.accept(name.substring(name.lastIndexOf('/') + 1));
      if (!hasIntactBackup(generation)) {
        throw new Violation("a whole backup remains", "none is left after deleting " + name);
      }
    }
    if (deleted || isManifest) {
      checkBackups(archive.generation(generation), (deleted ? "deleting " : "storing ") + name);
    }
    if (damaging && isManifest && !deleted) {
      damageNewest(archive.generation(generation));
    }
    if (writesUntilKill > 0 && --writesUntilKill == 0) {
      throw new AgentKilled();
    }
  }

  private void checkBackups(Generation generation, String write) {
    Set<String> stored = new TreeSet<>();
    generation.objects().forEach(object -> stored.add(object.name()));
    Map<String, String> firstBackupByObject = new TreeMap<>();
    for (BackupManifest backup : generation.backups()) {
      for (ObjectReference object : ManifestObjects.objects(backup)) {
        if (!stored.contains(ObjectNames.objects(generation.name()) + object.getName())) {
          throw new Violation(
              "every backup is whole after each write",
              "%s lacks %s after %s".formatted(backup.getId(), object.getName(), write));
        }
        String first = firstBackupByObject.computeIfAbsent(object.getName(), _ -> backup.getId());
        world.coverage().hitIf(!first.equals(backup.getId()), CoverageMark.OBJECT_SHARED);
      }
    }
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    requireReachable();
    return objects.get(name);
  }

  @Override
  public List<ObjectInfo> list(String prefix) throws IOException {
    requireReachable();
    return objects.list(prefix);
  }

  @Override
  public String location() {
    return objects.location();
  }
}
