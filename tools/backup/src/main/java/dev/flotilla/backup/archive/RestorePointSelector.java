package dev.flotilla.backup.archive;

import static java.util.stream.Collectors.joining;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.LogSegment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Resolves a {@link RestoreGoal} to a {@link Generation}, a backup, and the log segments up to a
 * cut. A cut has both a label and a wall-clock time; see {@link CutTimes} and {@link CutTime}.
 */
final class RestorePointSelector {
  /**
   * How far outside all archived times a requested time must be before it is instead interpreted as
   * a label, or by the backup process's clock alone.
   */
  private static final long OTHER_CLOCK_MARGIN_MILLIS = Duration.ofDays(1).toMillis();

  private final ObjectStore store;

  RestorePointSelector(ObjectStore store) {
    this.store = store;
  }

  RestorePoint choose(List<Generation> generations, RestoreGoal goal) throws ArchiveException {
    if (generations.stream().allMatch(generation -> generation.backups().isEmpty())) {
      throwFirstProblem(generations);
      throw ArchiveException.refused(store.location() + " has no backup");
    }
    RestorePoint point =
        switch (goal) {
          case RestoreGoal.Backup(String id) -> byBackupId(generations, id);
          case RestoreGoal.Time(long millis) -> byTime(generations, millis);
          case RestoreGoal.Label(long label) -> byLabel(generations, label);
          case RestoreGoal.NewestCut() -> {
            Generation current = currentGeneration(generations);
            yield pointAt(current, current.newestMillis())
                .withNotices(Lineage.of(generations).notices(current));
          }
          case RestoreGoal.End() -> {
            Generation current = currentGeneration(generations);
            yield end(current).withNotices(Lineage.of(generations).notices(current));
          }
        };
    checkFeatureLevel(point.generation(), point.backup());
    return point;
  }

  /** Rejects a backup whose feature level is too new for this release. */
  private static void checkFeatureLevel(String generation, BackupManifest backup)
      throws ArchiveException {
    SegmentReader.checkFeatureLevel(
        ObjectNames.backups(generation) + backup.getId(), backup.getLevel());
  }

  private RestorePoint byBackupId(List<Generation> generations, String id) throws ArchiveException {
    List<Generation> matching =
        generations.stream()
            .filter(it -> it.backups().stream().anyMatch(backup -> backup.getId().equals(id)))
            .toList();
    if (matching.isEmpty()) {
      for (Generation generation : generations) {
        for (ArchiveException problem : generation.problems()) {
          if (problem.isCausedBy(ObjectNames.backups(generation.name()) + id)) {
            throw problem;
          }
        }
      }
      throw ArchiveException.refused(
          store.location() + " has no backup " + id + ". `flotilla backup list` shows its backups");
    }
    Generation generation = requireSingle(matching, "a backup " + id);
    BackupManifest backup =
        generation.backups().stream().filter(it -> it.getId().equals(id)).findFirst().orElseThrow();
    return new RestorePoint(
        generation.name(), backup, backup.getCut(), /* consistent= */ true, List.of());
  }

  private RestorePoint byTime(List<Generation> generations, long millis) throws ArchiveException {
    List<Generation> matching = new ArrayList<>();
    List<RestorableRange> times = new ArrayList<>();
    List<String> notices = new ArrayList<>();
    long label = 0;
    for (Generation generation : generations) {
      CutTimes cuts = new CutTimes(store, generation);
      times.addAll(cuts.ranges());
      OptionalLong found = cuts.labelAt(millis);
      if (found.isPresent()) {
        matching.add(generation);
        label = found.getAsLong();
        cuts.clockJumpOver(millis).ifPresent(jump -> notices.add(jumpNotice(millis, jump)));
      }
    }
    if (!matching.isEmpty()) {
      return pointAt(requireSingle(matching, "the time " + Instant.ofEpochMilli(millis)), label)
          .withNotices(notices);
    }
    // The cuts' times are too early if they were corrected by a clock that was behind, so try the
    // requested time as a label. Without the margin, a time just after the archive's end could
    // match a label that was ahead, and select an old cut.
    if (times.stream().allMatch(range -> millis > range.toMillis() + OTHER_CLOCK_MARGIN_MILLIS)
        && !withLabel(generations, millis).isEmpty()) {
      return byLabel(generations, millis)
          .withNotices(
              List.of(
                  "%s is taken as the cluster's time, which was ahead of the backup command's clock."
                      .formatted(Instant.ofEpochMilli(millis))));
    }
    if (times.stream().allMatch(range -> millis < range.fromMillis() - OTHER_CLOCK_MARGIN_MILLIS)) {
      Optional<RestorePoint> point = byBackupClock(generations, millis);
      if (point.isPresent()) {
        return point.get();
      }
    }
    throw notRestorable(generations, times, millis);
  }

  private static String jumpNotice(long millis, long jumpMillis) {
    return ("The nodes' clocks jumped ahead by %d s over %s, so this is the last cut before the"
            + " jump. For that time by the backup command's clock, give --to %s.")
        .formatted(
            Math.round(jumpMillis / 1e3),
            Instant.ofEpochMilli(millis),
            Instant.ofEpochMilli(millis + jumpMillis));
  }

  /**
   * Resolves a time by the backup process's clock alone, for an archive that was written while the
   * nodes' clocks were far ahead.
   */
  private Optional<RestorePoint> byBackupClock(List<Generation> generations, long millis)
      throws ArchiveException {
    List<Generation> matching = new ArrayList<>();
    long label = 0;
    for (Generation generation : generations) {
      OptionalLong found = new CutTimes(store, generation, CutTime::byBackupClock).labelAt(millis);
      if (found.isPresent()) {
        matching.add(generation);
        label = found.getAsLong();
      }
    }
    if (matching.isEmpty()) {
      return Optional.empty();
    }
    Instant time = Instant.ofEpochMilli(millis);
    String notice = time + " is taken by the backup command's clock, which was behind the nodes'.";
    return Optional.of(
        pointAt(requireSingle(matching, "the time " + time), label).withNotices(List.of(notice)));
  }

  private RestorePoint byLabel(List<Generation> generations, long label) throws ArchiveException {
    List<Generation> matching = withLabel(generations, label);
    if (matching.isEmpty()) {
      throw notRestorable(
          generations, generations.stream().flatMap(it -> it.ranges().stream()).toList(), label);
    }
    return pointAt(requireSingle(matching, "the time " + Instant.ofEpochMilli(label)), label);
  }

  private static List<Generation> withLabel(List<Generation> generations, long label) {
    return generations.stream()
        .filter(it -> it.ranges().stream().anyMatch(range -> range.contains(label)))
        .toList();
  }

  /** Returns the newest cut up to the label {@code millis}, which must be in a restorable range. */
  private RestorePoint pointAt(Generation generation, long millis) throws ArchiveException {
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
        ? new RestorePoint(
            generation.name(), backup, backup.getCut(), /* consistent= */ true, List.of())
        : new RestorePoint(
            generation.name(), backup, cut.get(), /* consistent= */ true, List.copyOf(log));
  }

  private RestorePoint end(Generation generation) throws ArchiveException {
    BackupManifest backup = backupForNewestCut(generation);
    return endOf(generation, backup, generation.logAfter(backup));
  }

  RestorePoint endOf(Generation generation, BackupManifest backup, List<StoredSegment> log)
      throws ArchiveException {
    checkFeatureLevel(generation.name(), backup);
    if (log.isEmpty()) {
      return new RestorePoint(
          generation.name(), backup, backup.getCut(), /* consistent= */ true, log);
    }
    LogSegment last = SegmentReader.read(store, log.getLast().name());
    long label =
        log.stream()
            .mapToLong(it -> it.name().lastCutMillis())
            .reduce(backup.getCut().getMillis(), Math::max);
    ArchivedCut.Builder end = ArchivedCut.newBuilder().setMillis(label);
    // If a cut's label was ahead of its time, give the end the same offset as the last such cut.
    Stream.concat(Stream.of(backup.getCut()), last.getCutsList().stream())
        .filter(cut -> CutTime.of(cut) < cut.getMillis())
        .forEach(cut -> end.setClockMillis(label - cut.getMillis() + CutTime.of(cut)));
    end.addAllPositions(endPositions(backup, last, label > backup.getCut().getMillis()));
    return new RestorePoint(generation.name(), backup, end.build(), /* consistent= */ false, log);
  }

  /**
   * Returns each group's last archived position. An archived log that is catching up may not have
   * reached the backup's cut. Such a log may lack a group that was added before that cut, and still
   * contain a group that was removed before it.
   *
   * <p>Logs are archived in rounds, which have sequence numbers. If a group was created during
   * archiving, its position's {@code added} names the round that first saw the group. The backup's
   * {@code getNextSequence} is the first round that may have entries after its cut.
   */
  private static Collection<CutPosition> endPositions(
      BackupManifest backup, LogSegment last, boolean hasLaterCut) {
    Map<Integer, CutPosition> atBackup = new HashMap<>();
    backup
        .getCut()
        .getPositionsList()
        .forEach(position -> atBackup.put(position.getGroup(), position));
    SortedMap<Integer, CutPosition> ends = new TreeMap<>(hasLaterCut ? Map.of() : atBackup);
    for (CutPosition position : last.getEndsList()) {
      CutPosition first = atBackup.get(position.getGroup());
      if (first != null) {
        CutPosition.Builder later =
            (position.getIndex() > first.getIndex() ? position : first).toBuilder();
        // Keep "added", which describes the group. If this backup is damaged, the restore falls
        // back to an earlier one, which may predate the group and lack that description.
        ends.put(
            position.getGroup(),
            (position.hasAdded() ? later.setAdded(position.getAdded()) : later).build());
      } else if (position.hasAdded()
          && position.getAdded().getSequence() >= backup.getNextSequence()
          && position.getIndex() > 0) {
        ends.put(position.getGroup(), position);
      }
    }
    return ends.values();
  }

  /** Returns the newest backup from which the newest cut can be restored. */
  private static BackupManifest backupForNewestCut(Generation generation) {
    long newest = generation.newestMillis();
    return generation.backups().reversed().stream()
        .filter(backup -> generation.ranges(backup).getLast().toMillis() == newest)
        .findFirst()
        .orElseThrow();
  }

  /**
   * Returns the current generation according to {@link Lineage}. Throws if damage to a manifest,
   * the log or the inventory may be hiding a newer cut or generation.
   */
  private Generation currentGeneration(List<Generation> generations) throws ArchiveException {
    Generation current = Lineage.of(generations).current();
    BackupManifest baseBackup = backupForNewestCut(current);
    List<ArchiveException> problems = new ArrayList<>();
    for (Generation generation : generations) {
      SortedSet<String> ids = generation.backupIds();
      // The appended character excludes the base backup itself from the tail set.
      SortedSet<String> mayBeLater =
          Lineage.follows(generation, current) ? ids : ids.tailSet(baseBackup.getId() + "+");
      boolean laterBackup =
          !Lineage.follows(current, generation)
              && !mayBeLater.stream()
                  .allMatch(
                      id -> generation.backups().stream().anyMatch(it -> it.getId().equals(id)));
      boolean noInventory = generation.equals(current) && !generation.hasInventory();
      if (laterBackup || noInventory) {
        problems.addAll(generation.problems());
      }
    }
    current.missingLogSegmentAfter(baseBackup).ifPresent(problems::add);
    if (!problems.isEmpty()) {
      throw new ArchiveException(
          problems.getFirst().reason(),
          "%s, so the archive's end is not certain. The newest point that is left can be restored with --to %s"
              .formatted(
                  problems.getFirst().getMessage(),
                  Instant.ofEpochMilli(
                      new CutTimes(store, current).timeOf(current.newestMillis()))));
    }
    return current;
  }

  private Generation requireSingle(List<Generation> candidates, String what)
      throws ArchiveException {
    if (candidates.size() > 1) {
      throw ArchiveException.refused(
          "several generations in %s have %s: %s. Choose one with --generation"
              .formatted(
                  store.location(),
                  what,
                  candidates.stream().map(Lineage::describe).collect(joining(", "))));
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

  private static ArchiveException notRestorable(
      List<Generation> generations, List<RestorableRange> ranges, long millis) {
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
