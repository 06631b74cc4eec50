package dev.flotilla.backup.archive;

import static java.util.stream.Collectors.joining;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.LogSegment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Finds the backup and the segments of the point that an operator asks for. */
final class PointChoice {
  private final ObjectStore store;

  PointChoice(ObjectStore store) {
    this.store = store;
  }

  RestorePoint choose(List<Generation> generations, RestoreGoal goal) throws ArchiveException {
    if (generations.stream().allMatch(generation -> generation.backups().isEmpty())) {
      throwFirstProblem(generations);
      throw ArchiveException.refused(store.location() + " has no backup");
    }
    RestorePoint point =
        switch (goal) {
          case RestoreGoal.Backup(String id) -> backup(generations, id);
          case RestoreGoal.Time(long millis) -> time(generations, millis);
          case RestoreGoal.NewestCut() -> {
            Generation newest = newest(generations);
            yield time(List.of(newest), newest.newestMillis());
          }
          case RestoreGoal.End() -> end(newest(generations));
        };
    checkLevel(point.generation(), point.backup());
    return point;
  }

  private static void checkLevel(String generation, BackupManifest backup) throws ArchiveException {
    SegmentReader.checkLevel(ObjectNames.backups(generation) + backup.getId(), backup.getLevel());
  }

  private RestorePoint backup(List<Generation> generations, String id) throws ArchiveException {
    List<Generation> having =
        generations.stream()
            .filter(it -> it.backups().stream().anyMatch(backup -> backup.getId().equals(id)))
            .toList();
    if (having.isEmpty()) {
      for (Generation generation : generations) {
        for (ArchiveException problem : generation.problems()) {
          if (String.valueOf(problem.getMessage()).contains("/backups/" + id)) {
            throw problem;
          }
        }
      }
      throw ArchiveException.refused(
          store.location() + " has no backup " + id + ". `flotilla backup list` shows its backups");
    }
    Generation generation = only(having, "a backup " + id);
    BackupManifest backup =
        generation.backups().stream().filter(it -> it.getId().equals(id)).findFirst().orElseThrow();
    return new RestorePoint(generation.name(), backup, backup.getCut(), true, List.of());
  }

  private RestorePoint time(List<Generation> generations, long millis) throws ArchiveException {
    List<Generation> having =
        generations.stream()
            .filter(it -> it.ranges().stream().anyMatch(range -> range.contains(millis)))
            .toList();
    if (having.isEmpty()) {
      throw notRestorable(generations, millis);
    }
    Generation generation = only(having, "the time " + Instant.ofEpochMilli(millis));
    BackupManifest backup =
        generation.backups().reversed().stream()
            .filter(it -> generation.ranges(it).stream().anyMatch(range -> range.contains(millis)))
            .findFirst()
            .orElseThrow();
    List<StoredSegment> log = new ArrayList<>(generation.logAfter(backup));
    long backupMillis = backup.getCut().getMillis();
    while (!log.isEmpty()
        && (!log.getLast().name().hasCuts() || log.getLast().name().firstCutMillis() > millis)) {
      log.removeLast();
    }
    Optional<ArchivedCut> cut = Optional.empty();
    if (!log.isEmpty() && millis > backupMillis) {
      cut =
          SegmentReader.read(store, log.getLast().name()).getCutsList().reversed().stream()
              .filter(it -> it.getMillis() > backupMillis && it.getMillis() <= millis)
              .findFirst();
    }
    return cut.isEmpty()
        ? new RestorePoint(generation.name(), backup, backup.getCut(), true, List.of())
        : new RestorePoint(generation.name(), backup, cut.get(), true, List.copyOf(log));
  }

  private RestorePoint end(Generation generation) throws ArchiveException {
    BackupManifest backup = furthest(generation);
    return endOf(generation, backup, generation.logAfter(backup));
  }

  RestorePoint endOf(Generation generation, BackupManifest backup, List<StoredSegment> log)
      throws ArchiveException {
    checkLevel(generation.name(), backup);
    if (log.isEmpty()) {
      return new RestorePoint(generation.name(), backup, backup.getCut(), true, log);
    }
    LogSegment last = SegmentReader.read(store, log.getLast().name());
    long label =
        log.stream()
            .mapToLong(it -> it.name().lastCutMillis())
            .reduce(backup.getCut().getMillis(), Math::max);
    ArchivedCut.Builder end = ArchivedCut.newBuilder().setMillis(label);
    for (CutPosition atBackup : backup.getCut().getPositionsList()) {
      // A log that is catching up may not have reached the backup's cut.
      last.getEndsList().stream()
          .filter(at -> at.getGroup() == atBackup.getGroup())
          .forEach(at -> end.addPositions(at.getIndex() > atBackup.getIndex() ? at : atBackup));
    }
    return new RestorePoint(generation.name(), backup, end.build(), false, log);
  }

  /** The newest of the backups that reach the newest cut. */
  private static BackupManifest furthest(Generation generation) {
    long newest = generation.newestMillis();
    return generation.backups().reversed().stream()
        .filter(backup -> generation.ranges(backup).getLast().toMillis() == newest)
        .findFirst()
        .orElseThrow();
  }

  /** The generation with the newest cut, provided that no damage hides a newer one. */
  private Generation newest(List<Generation> generations) throws ArchiveException {
    List<Generation> usable = generations.stream().filter(it -> !it.backups().isEmpty()).toList();
    Generation newest =
        usable.stream().max(Comparator.comparingLong(Generation::newestMillis)).orElseThrow();
    long began = newest.ranges().getFirst().fromMillis();
    // Another cluster, or a restored copy that ran beside its original.
    only(
        usable.stream()
            .filter(it -> !it.cluster().equals(newest.cluster()) || it.newestMillis() >= began)
            .toList(),
        "recent backups");
    BackupManifest furthest = furthest(newest);
    List<ArchiveException> problems = new ArrayList<>();
    for (Generation generation : generations) {
      boolean laterBackup =
          !generation.backupIds().tailSet(furthest.getId() + "+").stream()
              .allMatch(id -> generation.backups().stream().anyMatch(it -> it.getId().equals(id)));
      boolean noInventory = generation.equals(newest) && !generation.hasInventory();
      if (laterBackup || noInventory) {
        problems.addAll(generation.problems());
      }
    }
    newest.missingAfter(furthest).ifPresent(problems::add);
    if (!problems.isEmpty()) {
      throw new ArchiveException(
          problems.getFirst().reason(),
          "%s, so the archive's end is not certain. The newest point that is left can be restored with --to %s"
              .formatted(
                  problems.getFirst().getMessage(), Instant.ofEpochMilli(newest.newestMillis())));
    }
    return newest;
  }

  private Generation only(List<Generation> candidates, String what) throws ArchiveException {
    if (candidates.size() > 1) {
      throw ArchiveException.refused(
          "several generations in %s have %s: %s. Choose one with --generation"
              .formatted(
                  store.location(),
                  what,
                  candidates.stream()
                      .map(it -> it.name() + " of the cluster " + it.cluster())
                      .collect(joining(", "))));
    }
    return candidates.getFirst();
  }

  private static void throwFirstProblem(List<Generation> generations) throws ArchiveException {
    for (Generation generation : generations) {
      if (!generation.problems().isEmpty()) {
        throw generation.problems().getFirst();
      }
    }
  }

  private static ArchiveException notRestorable(List<Generation> generations, long millis) {
    List<RestorableRange> ranges = generations.stream().flatMap(g -> g.ranges().stream()).toList();
    Optional<Instant> before =
        ranges.stream()
            .map(RestorableRange::toMillis)
            .filter(to -> to < millis)
            .max(Long::compare)
            .map(Instant::ofEpochMilli);
    Optional<Instant> after =
        ranges.stream()
            .map(RestorableRange::fromMillis)
            .filter(from -> from > millis)
            .min(Long::compare)
            .map(Instant::ofEpochMilli);
    StringBuilder text = new StringBuilder(Instant.ofEpochMilli(millis).toString());
    if (before.isEmpty()) {
      text.append(" is before the archive, which begins at ").append(after.orElseThrow());
    } else if (after.isEmpty()) {
      text.append(" is after the archive, whose newest cut is ").append(before.get());
    } else {
      text.append(
          " is in a gap of the archive. The nearest times that can be restored are %s and %s"
              .formatted(before.get(), after.get()));
    }
    generations.stream()
        .flatMap(generation -> generation.allProblems().stream())
        .limit(3)
        .forEach(problem -> text.append(". ").append(problem.getMessage()));
    return ArchiveException.refused(text.toString());
  }
}
