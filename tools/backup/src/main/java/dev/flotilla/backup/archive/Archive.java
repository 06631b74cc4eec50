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
 * Reads and verifies the backups and archived Raft logs in a {@code Target}, without modifying it.
 * The target has one directory per {@link Generation}. Storage failures are reported as an {@link
 * ArchiveException} that names the object.
 */
public final class Archive {
  /** Receives each group's log entries in order. Different groups are interleaved. */
  public interface LogReceiver {
    void accept(ArchivedEntries entries) throws IOException;
  }

  private static final int MAX_DIRECTORIES_SHOWN = 5;

  private final ObjectStore store;
  private final OrderedExecutor executor;

  public Archive(ObjectStore store, OrderedExecutor executor) {
    this.store = store;
    this.executor = executor;
  }

  public ObjectStore store() {
    return store;
  }

  public OrderedExecutor executor() {
    return executor;
  }

  /** Ignores other files, and needs no encryption key. */
  public SortedSet<String> generationNames() throws ArchiveException {
    SortedSet<String> names = new TreeSet<>(store.directories());
    names.removeIf(name -> !ObjectNames.GENERATION.matcher(name).matches());
    return names;
  }

  /** Returns a hint if a location without backups has subdirectories that may have been meant. */
  public Optional<String> subdirectoryHint() throws ArchiveException {
    List<String> names =
        store.directories().stream()
            .filter(ObjectNames.GENERATION.asMatchPredicate().negate())
            .toList();
    if (names.isEmpty()) {
      return Optional.empty();
    }
    int shown = Math.min(names.size(), MAX_DIRECTORIES_SHOWN);
    return Optional.of(
        "If the backups are in one of its folders, add its name to the target: "
            + String.join(", ", names.subList(0, shown))
            + (shown < names.size() ? " and " + (names.size() - shown) + " more." : "."));
  }

  /** Returns all generations, each after the generations that it supersedes. */
  public List<Generation> generations() throws ArchiveException {
    return generations(null);
  }

  /** Reads the generation {@code onlyName}, which must exist, or all of them if it is null. */
  public List<Generation> generations(@Nullable String onlyName) throws ArchiveException {
    SortedSet<String> names = generationNames();
    if (onlyName != null) {
      if (!names.contains(onlyName)) {
        throw ArchiveException.refused(
            "%s has no generation %s, but has %s".formatted(store.location(), onlyName, names));
      }
      return List.of(generation(onlyName));
    }
    List<Generation> generations = new ArrayList<>();
    for (String name : names) {
      generations.add(generation(name));
    }
    generations.removeIf(generation -> generation.objects().isEmpty());
    return Lineage.of(generations).inOrder();
  }

  /**
   * Reads a generation, which is empty if the target does not have it. To find damage cheaply, only
   * suspect objects are downloaded: those that a backup needs, but that the target's listing omits,
   * or shows with a wrong size or in cold storage.
   */
  public Generation generation(String name) throws ArchiveException {
    IntegrityChecker integrity =
        new IntegrityChecker(this, GenerationReader.read(store, name), ProgressMeter.silent());
    integrity.checkSuspects();
    return integrity.generation();
  }

  /** If {@code generation} is null, uses the only generation that satisfies the goal. */
  public RestorePoint choose(RestoreGoal goal, @Nullable String generation)
      throws ArchiveException {
    return choose(goal, generations(generation));
  }

  public RestorePoint choose(RestoreGoal goal, List<Generation> candidates)
      throws ArchiveException {
    if (candidates.isEmpty()) {
      throw ArchiveException.refused(
          store.location()
              + " has no backup. "
              + subdirectoryHint().orElse("Name the target as it was named for the backup."));
    }
    return new RestorePointSelector(store).choose(candidates, goal);
  }

  /** Returns the restore point at the end of a prefix of {@link Generation#logAfter}. */
  public RestorePoint endOf(Generation generation, BackupManifest backup, List<StoredSegment> log)
      throws ArchiveException {
    return new RestorePointSelector(store).endOf(generation, backup, List.copyOf(log));
  }

  /** Returns every restorable cut, oldest first. Reads the whole log. */
  public List<ArchivedCut> cuts(Generation generation) throws ArchiveException {
    SortedMap<Long, ArchivedCut> cuts = new TreeMap<>();
    SortedSet<String> read = new TreeSet<>();
    for (BackupManifest backup : generation.backups()) {
      cuts.put(backup.getCut().getMillis(), backup.getCut());
      for (StoredSegment segment : generation.logAfter(backup)) {
        if (segment.name().hasCuts() && read.add(segment.name().objectName())) {
          SegmentReader.read(store, segment.name()).getCutsList().stream()
              .filter(cut -> cut.getMillis() > backup.getCut().getMillis())
              .forEach(cut -> cuts.putIfAbsent(cut.getMillis(), cut));
        }
      }
    }
    return List.copyOf(cuts.values());
  }

  /**
   * Downloads a group's checkpoint into a directory, for {@code StateMachine.install}. The
   * directory's previous content is deleted. The files are not synced, because a command that is
   * repeated after a crash downloads them again.
   *
   * @param progress advanced by {@link RestorePoint#checkpointBytes(GroupBackup)}
   */
  public void fetchCheckpoint(
      RestorePoint point, GroupBackup group, Disk disk, String directory, ProgressMeter progress)
      throws IOException {
    record FileChunk(String path, long offset, ObjectReference object) {}
    disk.deleteRecursively(directory);
    disk.createDirectories(directory);
    List<FileChunk> chunks = new ArrayList<>();
    for (ArchivedFile file : group.getFilesList()) {
      String path = directory + "/" + file.getName();
      disk.open(path, Disk.OpenMode.CREATE_NEW).close();
      long offset = 0;
      for (ObjectReference object : file.getPartsList()) {
        chunks.add(new FileChunk(path, offset, object));
        offset += object.getSize();
      }
    }
    executor.forEach(
        chunks,
        chunk -> store.get(point.generation(), chunk.object()),
        (chunk, content) -> {
          try (DiskFile file = disk.open(chunk.path(), Disk.OpenMode.READ_WRITE)) {
            file.write(chunk.offset(), ByteBuffer.wrap(content));
          }
          progress.advance(content.length);
        });
  }

  /** Reads and verifies every object that a restore point needs, discarding the content. */
  public RestorePoint verify(RestorePoint point) throws IOException {
    executor.forEach(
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
   * Reads each group's entries from its checkpoint up to the restore point. A segment holds the
   * entries of all groups, so one call for all groups reads less than one call per group.
   *
   * @param groups a subset of {@link RestorePoint#groups}
   * @param progress advanced by at most {@link RestorePoint#logBytes}
   */
  public void readLog(
      RestorePoint point, List<GroupBackup> groups, ProgressMeter progress, LogReceiver receiver)
      throws IOException {
    Map<Integer, LogCursor> cursors = new TreeMap<>();
    List<ObjectReference> objects = new ArrayList<>();
    for (GroupBackup group : groups) {
      cursors.put(
          group.getGroup(), new LogCursor(group, point.position(group.getGroup()).orElseThrow()));
      // The backup itself holds the log from the checkpoint to its cut. Segments hold the rest.
      objects.addAll(group.getLogList());
    }
    executor.forEach(
        objects,
        object -> store.get(point.generation(), object),
        (object, content) -> {
          String name = ObjectNames.objects(point.generation()) + object.getName();
          deliver(name, ObjectStore.parse(name, content, GroupEntries.parser()), cursors, receiver);
          progress.advance(content.length);
        });
    executor.forEach(
        point.segments(),
        segment -> SegmentReader.read(store, segment.name()),
        (segment, content) -> {
          for (GroupEntries log : content.getLogsList()) {
            deliver(segment.name().objectName(), log, cursors, receiver);
          }
          progress.advance(segment.size());
        });
    for (LogCursor cursor : cursors.values()) {
      cursor.checkAtEnd(
          point.segments().isEmpty()
              ? ObjectNames.backups(point.generation()) + point.backup().getId()
              : point.segments().getLast().name().objectName());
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
