package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.ArchivedFile;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.archive.v1.GroupEntries;
import dev.flotilla.proto.archive.v1.ObjectReference;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads the backups and the log in a target. It changes nothing there, and checks all that it hands
 * out. Trouble with the target is an {@link ArchiveException} that names the object.
 */
public final class Archive {
  /** Takes a group's entries in order. The entries of different groups alternate. */
  public interface LogReceiver {
    void accept(ArchivedEntries entries) throws IOException;
  }

  private static final int FOLDERS_SHOWN = 5;

  private final ObjectStore store;
  private final ParallelWork work;

  public Archive(ObjectStore store, ParallelWork work) {
    this.store = store;
    this.work = work;
  }

  public ObjectStore store() {
    return store;
  }

  public ParallelWork work() {
    return work;
  }

  /** The names of the generations, which need no key. Other files in the target are ignored. */
  public SortedSet<String> generationNames() throws ArchiveException {
    SortedSet<String> names = new TreeSet<>(store.folders());
    names.removeIf(name -> !ObjectNames.GENERATION.matcher(name).matches());
    return names;
  }

  /** Advice for a place without backups, if it has folders that may be the target that is meant. */
  public Optional<String> otherFolders() throws ArchiveException {
    List<String> names =
        store.folders().stream()
            .filter(ObjectNames.GENERATION.asMatchPredicate().negate())
            .toList();
    if (names.isEmpty()) {
      return Optional.empty();
    }
    int shown = Math.min(names.size(), FOLDERS_SHOWN);
    return Optional.of(
        "If the backups are in one of its folders, add its name to the target: "
            + String.join(", ", names.subList(0, shown))
            + (shown < names.size() ? " and " + (names.size() - shown) + " more." : "."));
  }

  /** All generations; each comes after those that it has replaced. */
  public List<Generation> generations() throws ArchiveException {
    return generations(null);
  }

  /**
   * @param only the name of the one generation to read, which must exist; null for all
   */
  public List<Generation> generations(@Nullable String only) throws ArchiveException {
    SortedSet<String> names = generationNames();
    if (only != null) {
      if (!names.contains(only)) {
        throw ArchiveException.refused(
            "%s has no generation %s, but has %s".formatted(store.location(), only, names));
      }
      return List.of(generation(only));
    }
    List<Generation> generations = new ArrayList<>();
    for (String name : names) {
      generations.add(generation(name));
    }
    generations.removeIf(generation -> generation.objects().isEmpty());
    return Lineage.of(generations).inOrder();
  }

  /**
   * A generation that the target does not have is empty. Its damage is that which the listing hints
   * at.
   */
  public Generation generation(String name) throws ArchiveException {
    ReadBack readBack =
        new ReadBack(this, GenerationReader.read(store, name), ProgressMeter.silent());
    readBack.checkSuspects();
    return readBack.found();
  }

  /**
   * @param generation its name; null for whichever has the goal, provided that only one does
   */
  public RestorePoint choose(RestoreGoal goal, @Nullable String generation)
      throws ArchiveException {
    return choose(goal, generations(generation));
  }

  public RestorePoint choose(RestoreGoal goal, List<Generation> among) throws ArchiveException {
    if (among.isEmpty()) {
      throw ArchiveException.refused(
          store.location()
              + " has no backup. "
              + otherFolders().orElse("Name the target as it was named for the backup."));
    }
    return new PointChoice(store).choose(among, goal);
  }

  /**
   * The point at the end of these segments.
   *
   * @param log the first of {@link Generation#logAfter}
   */
  public RestorePoint endOf(Generation generation, BackupManifest backup, List<StoredSegment> log)
      throws ArchiveException {
    return new PointChoice(store).endOf(generation, backup, List.copyOf(log));
  }

  /** Every cut that can be restored, oldest first. This reads the whole log. */
  public List<ArchivedCut> cuts(Generation generation) throws ArchiveException {
    SortedMap<Long, ArchivedCut> cuts = new TreeMap<>();
    SortedSet<String> read = new TreeSet<>();
    for (BackupManifest backup : generation.backups()) {
      cuts.put(backup.getCut().getMillis(), backup.getCut());
      for (StoredSegment segment : generation.logAfter(backup)) {
        if (segment.name().hasCuts() && read.add(segment.name().object())) {
          SegmentReader.read(store, segment.name()).getCutsList().stream()
              .filter(cut -> cut.getMillis() > backup.getCut().getMillis())
              .forEach(cut -> cuts.putIfAbsent(cut.getMillis(), cut));
        }
      }
    }
    return List.copyOf(cuts.values());
  }

  /**
   * Writes a group's checkpoint into a folder, for {@code StateMachine.install}. What the folder
   * held is deleted. The files are not synced: an interrupted reader fetches them again.
   *
   * @param progress is advanced by {@link RestorePoint#checkpointBytes(GroupBackup)}
   */
  public void fetchCheckpoint(
      RestorePoint point, GroupBackup group, Disk disk, String folder, ProgressMeter progress)
      throws IOException {
    record Part(String path, long offset, ObjectReference object) {}
    disk.deleteRecursively(folder);
    disk.createDirectories(folder);
    List<Part> parts = new ArrayList<>();
    for (ArchivedFile file : group.getFilesList()) {
      String path = folder + "/" + file.getName();
      disk.open(path, Disk.OpenMode.CREATE_NEW).close();
      long offset = 0;
      for (ObjectReference object : file.getPartsList()) {
        parts.add(new Part(path, offset, object));
        offset += object.getSize();
      }
    }
    work.forEach(
        parts,
        part -> store.get(point.generation(), part.object()),
        (part, content) -> {
          try (DiskFile file = disk.open(part.path(), Disk.OpenMode.READ_WRITE)) {
            file.write(part.offset(), ByteBuffer.wrap(content));
          }
          progress.advance(content.length);
        });
  }

  /** Reads and checks every object that a point needs, and keeps none. */
  public RestorePoint readThrough(RestorePoint point) throws IOException {
    work.forEach(
        point.groups().stream()
            .flatMap(group -> group.getFilesList().stream())
            .flatMap(file -> file.getPartsList().stream())
            .toList(),
        object -> store.get(point.generation(), object),
        (_, _) -> {});
    readLog(point, point.groups(), ProgressMeter.silent(), _ -> {});
    return point;
  }

  /**
   * Reads each group's entries from its checkpoint to its position in the point. A segment has the
   * entries of all groups, so one call for all groups reads less than one call for each.
   *
   * @param groups some of {@link RestorePoint#groups}
   * @param progress is advanced by at most {@link RestorePoint#logBytes}
   */
  public void readLog(
      RestorePoint point, List<GroupBackup> groups, ProgressMeter progress, LogReceiver receiver)
      throws IOException {
    Map<Integer, LogCursor> cursors = new TreeMap<>();
    List<ObjectReference> objects = new ArrayList<>();
    for (GroupBackup group : groups) {
      cursors.put(
          group.getGroup(), new LogCursor(group, point.position(group.getGroup()).orElseThrow()));
      objects.addAll(group.getLogList());
    }
    work.forEach(
        objects,
        object -> store.get(point.generation(), object),
        (object, content) -> {
          String name = ObjectNames.objects(point.generation()) + object.getName();
          deliver(name, ObjectStore.parse(name, content, GroupEntries.parser()), cursors, receiver);
          progress.advance(content.length);
        });
    work.forEach(
        point.segments(),
        segment -> SegmentReader.read(store, segment.name()),
        (segment, content) -> {
          for (GroupEntries log : content.getLogsList()) {
            deliver(segment.name().object(), log, cursors, receiver);
          }
          progress.advance(segment.size());
        });
    for (LogCursor cursor : cursors.values()) {
      cursor.checkAtEnd(
          point.segments().isEmpty()
              ? ObjectNames.backups(point.generation()) + point.backup().getId()
              : point.segments().getLast().name().object());
    }
  }

  private static void deliver(
      String object, GroupEntries log, Map<Integer, LogCursor> cursors, LogReceiver receiver)
      throws IOException {
    LogCursor cursor = cursors.get(log.getGroup());
    Optional<ArchivedEntries> next =
        cursor == null ? Optional.empty() : cursor.advance(object, log);
    if (next.isPresent()) {
      receiver.accept(next.get());
    }
  }
}
