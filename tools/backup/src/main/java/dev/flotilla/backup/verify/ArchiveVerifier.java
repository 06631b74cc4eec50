package dev.flotilla.backup.verify;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.DamageFallback;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the backups of a set of generations. Reads every object that a restore may need, and
 * checks that each group's log is contiguous from each checkpoint to the end of its chain.
 * Verification continues after damage, so that one run reports all of it.
 */
public final class ArchiveVerifier {
  /** An additional check, such as a replay, of a restore point whose objects are intact. */
  public interface PointCheck {
    /** Returns the problems found in the point's content. */
    List<String> check(RestorePoint point) throws IOException;
  }

  /**
   * The result of a verification.
   *
   * @param problems the error messages, each naming its object
   * @param affected the ids of the backups that cannot be restored, or not with all of their log
   * @param generations the generations, annotated with the damage that was found
   */
  public record Findings(
      int backups,
      long bytes,
      List<String> problems,
      SortedSet<String> affected,
      List<Generation> generations) {}

  private final Archive archive;
  private final ProgressMeter progress;
  private final Set<String> problems = new LinkedHashSet<>();
  private final SortedSet<String> affected = new TreeSet<>();

  /** The damage by object name. A problem of a whole backup is under its manifest's name. */
  private final Map<String, ArchiveException> damage = new HashMap<>();

  private ArchiveVerifier(Archive archive, ProgressMeter progress) {
    this.archive = archive;
    this.progress = progress;
  }

  /** Without a {@code deepCheck}, checks only the objects and the log's continuity. */
  public static Findings verify(
      Archive archive,
      List<Generation> generations,
      @Nullable PointCheck deepCheck,
      ProgressMeter progress)
      throws IOException {
    try {
      return new ArchiveVerifier(archive, progress).run(generations, deepCheck);
    } finally {
      progress.end();
    }
  }

  private Findings run(List<Generation> generations, @Nullable PointCheck deepCheck)
      throws IOException {
    long bytes = 0;
    List<RestorePoint> intact = new ArrayList<>();
    for (Generation generation : generations) {
      bytes += check(generation, intact);
    }
    if (deepCheck != null) {
      for (RestorePoint point : intact) {
        for (String problem : deepCheck.check(point)) {
          String text = "backup " + point.backup().getId() + ": " + problem;
          problems.add(text);
          damage.put(
              manifestOf(point), new ArchiveException(ArchiveException.Reason.DAMAGED, text));
          affected.add(point.backup().getId());
        }
      }
    }
    int backups = generations.stream().mapToInt(it -> it.backupIds().size()).sum();
    return new Findings(
        backups,
        bytes,
        List.copyOf(problems),
        affected,
        generations.stream().map(this::withDamage).toList());
  }

  private Generation withDamage(Generation generation) {
    Map<String, ArchiveException> generationDamage = new HashMap<>(damage);
    generationDamage.keySet().removeIf(object -> !object.startsWith(generation.name()));
    return generation.withDamage(generationDamage);
  }

  private static String manifestOf(RestorePoint point) {
    return ObjectNames.backups(point.generation()) + point.backup().getId();
  }

  private long check(Generation generation, List<RestorePoint> intact) throws IOException {
    generation.allProblems().forEach(this::recordProblem);
    SortedSet<String> unreadable = generation.backupIds();
    generation.backups().forEach(backup -> unreadable.remove(backup.getId()));
    affected.addAll(unreadable);

    Map<String, ObjectReference> chunks = new LinkedHashMap<>();
    List<RestorePoint> points = new ArrayList<>();
    for (BackupManifest backup : generation.backups()) {
      ManifestObjects.fileChunks(backup).forEach(chunk -> chunks.put(chunk.getName(), chunk));
      points.add(pointOf(generation, backup));
      if (generation.missingLogSegmentAfter(backup).isPresent()) {
        affected.add(backup.getId());
      }
    }
    long bytes =
        chunks.values().stream().mapToLong(ObjectReference::getSize).sum()
            + points.stream().mapToLong(RestorePoint::logBytes).sum();
    progress.begin("verifying", bytes);
    Set<String> damaged = readObjects(generation, List.copyOf(chunks.values()));
    for (RestorePoint point : points) {
      boolean filesIntact =
          ManifestObjects.fileChunks(point.backup()).stream()
              .noneMatch(chunk -> damaged.contains(chunk.getName()));
      boolean logIntact = verifyLog(generation, point);
      if (filesIntact && logIntact) {
        intact.add(point);
      } else {
        affected.add(point.backup().getId());
      }
    }
    return bytes;
  }

  /** Returns the point for a backup and its log, up to the cut of the chain's next backup. */
  private RestorePoint pointOf(Generation generation, BackupManifest backup) throws IOException {
    Optional<BackupManifest> next =
        generation.backups().stream()
            .filter(it ->
                it.getChain().equals(backup.getChain()) && it.getId().compareTo(backup.getId()) > 0)
            .findFirst();
    List<StoredSegment> log = new ArrayList<>();
    for (StoredSegment segment : generation.logAfter(backup)) {
      log.add(segment);
      if (next.isPresent() && segment.name().lastCutMillis() >= next.get().getCut().getMillis()) {
        break;
      }
    }
    while (true) {
      try {
        // If the point at the end of these segments is unreadable, retry without the last one.
        return archive.endOf(generation, backup, log);
      } catch (ArchiveException e) {
        recordOrThrow(e, !log.isEmpty());
        affected.add(backup.getId());
        damage.put(log.removeLast().name().objectName(), e);
      }
    }
  }

  private boolean verifyLog(Generation generation, RestorePoint point) throws IOException {
    try {
      archive.readLog(point, point.groups(), progress, _ -> {});
      // point.groups() lacks the groups that were removed after the backup. A restore to the time
      // of the backup itself needs their logs too, so verify that point as well.
      if (!point.groups().containsAll(point.backup().getGroupsList())) {
        RestorePoint backupPoint = archive.endOf(generation, point.backup(), List.of());
        archive.readLog(backupPoint, backupPoint.groups(), ProgressMeter.silent(), _ -> {});
      }
      return true;
    } catch (ArchiveException e) {
      recordOrThrow(e, /* canContinue= */ true);
      // Blames the manifest if the failure names none of the point's objects.
      damage.put(DamageFallback.objectAtFault(point, e).orElse(manifestOf(point)), e);
    }
    readObjects(
        generation,
        point.backup().getGroupsList().stream()
            .flatMap(group -> group.getLogList().stream())
            .toList());
    for (StoredSegment segment : point.segments()) {
      try {
        var _ = archive.store().get(segment.name().objectName());
      } catch (ArchiveException e) {
        recordOrThrow(e, /* canContinue= */ true);
        damage.put(segment.name().objectName(), e);
      }
    }
    return false;
  }

  /** Reads the objects, and returns the names of the missing or damaged ones. */
  private Set<String> readObjects(Generation generation, List<ObjectReference> objects)
      throws IOException {
    Set<String> damaged = new HashSet<>();
    archive
        .executor()
        .forEach(
            objects,
            object -> {
              try {
                var _ = archive.store().get(generation.name(), object);
                return Optional.<ArchiveException>empty();
              } catch (ArchiveException e) {
                return Optional.of(e);
              }
            },
            (object, problem) -> {
              if (problem.isPresent()) {
                recordOrThrow(problem.get(), /* canContinue= */ true);
                damaged.add(object.getName());
                damage.put(
                    ObjectNames.objects(generation.name()) + object.getName(), problem.get());
              }
              progress.advance(object.getSize());
            });
    return damaged;
  }

  private void recordOrThrow(ArchiveException problem, boolean canContinue)
      throws ArchiveException {
    if (!canContinue || !problem.isUnreadableObject()) {
      throw problem;
    }
    recordProblem(problem);
  }

  private void recordProblem(ArchiveException problem) {
    problems.add(String.valueOf(problem.getMessage()));
  }
}
