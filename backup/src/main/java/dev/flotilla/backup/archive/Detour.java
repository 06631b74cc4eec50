package dev.flotilla.backup.archive;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lets a restore fall back to an earlier backup when objects are damaged. An earlier backup of the
 * same chain (gap-free run of archived log) reaches the same cut (consistent set of log positions)
 * by replaying more log. Any other restore point would lose writes, so it is only recommended in
 * the error message. Damage is tracked per {@link Generation} (timeline of the cluster).
 */
public final class Detour {
  /**
   * The maximum number of bytes read to verify a recommendation. A larger backup is recommended
   * unverified, so that the error is reported promptly.
   */
  private static final long PROOF_BYTES = 1L << 30;

  /** An operation that reads data of a restore point. */
  public interface Reader<R> {
    R read(RestorePoint point) throws IOException;
  }

  private final Archive archive;
  private final List<Generation> generations;
  private final long proofBytes;

  private Detour(Archive archive, List<Generation> generations, long proofBytes) {
    this.archive = archive;
    this.generations = new ArrayList<>(generations);
    this.proofBytes = proofBytes;
  }

  /** Returns an instance for a restore, which verifies a backup before recommending it. */
  public static Detour of(Archive archive, List<Generation> generations) {
    return new Detour(archive, generations, PROOF_BYTES);
  }

  /**
   * Returns the point that a restore of the newest cut would use, given the known damage. Reads no
   * backup data.
   */
  public static RestorePoint forecast(Archive archive, List<Generation> generations)
      throws IOException {
    return new Detour(archive, generations, 0).choose(new RestoreGoal.NewestCut());
  }

  /**
   * Selects a point like {@link Archive#choose}, but avoids objects that are known to be damaged.
   */
  public RestorePoint choose(RestoreGoal goal) throws IOException {
    RestorePoint point = chooseByNames(goal);
    Generation found = generation(point.generation());
    Optional<ArchiveException> damage = damageOf(found, point);
    if (damage.isEmpty()) {
      return point;
    }
    Optional<RestorePoint> same = samePoint(found, point);
    if (same.isPresent()) {
      return same.get();
    }
    // A time goal means the newest restorable cut up to that time, so an earlier cut may satisfy
    // it.
    Generation intact = found.intact();
    if (goal instanceof RestoreGoal.Time
        && intact.ranges().stream().anyMatch(range -> range.contains(point.cut().getMillis()))) {
      return archive.choose(new RestoreGoal.Label(point.cut().getMillis()), List.of(intact));
    }
    throw refusal(damage.get(), found, point.cut().getMillis());
  }

  /** Extends a cut with the writes up to the given time; see {@link RollForward#to}. */
  public RestorePoint rollForward(RestorePoint cut, long millis, ByteString prefix)
      throws IOException {
    return RollForward.to(millis, prefix, cut, archive, generation(cut.generation()));
  }

  /**
   * Runs the reader, and retries from another backup of the same point whenever an object is
   * unreadable.
   */
  public <R> R read(RestorePoint point, Reader<R> reader) throws IOException {
    // The loop terminates because each iteration excludes one more object.
    for (RestorePoint way = point; ; ) {
      try {
        return reader.read(way);
      } catch (ArchiveException e) {
        way = around(way, e);
      }
    }
  }

  /**
   * Returns an equivalent point that avoids the object that caused the failure. If there is none,
   * throws the failure with advice appended.
   */
  private RestorePoint around(RestorePoint point, ArchiveException failure) throws IOException {
    String object = objectAtFault(point, failure).orElseThrow(() -> failure);
    Generation found = note(generation(point.generation()), object, failure);
    Optional<RestorePoint> same = samePoint(found, point);
    if (same.isEmpty()) {
      throw refusal(failure, found, point.cut().getMillis());
    }
    return same.get();
  }

  /** Returns the name of the point's object or segment that caused the failure, if any. */
  public static Optional<String> objectAtFault(RestorePoint point, ArchiveException failure) {
    Stream<String> objects =
        ManifestObjects.objects(point.backup()).stream()
            .map(object -> ObjectNames.objects(point.generation()) + object.getName());
    return Stream.concat(objects, point.segments().stream().map(it -> it.name().object()))
        .filter(failure::names)
        .findFirst();
  }

  /**
   * Selects a point mainly from object names. Selection can still hit damage, because it reads the
   * segment that contains the cut, and several segments when it searches for a time.
   */
  private RestorePoint chooseByNames(RestoreGoal goal) throws IOException {
    ArchiveException failure;
    try {
      return archive.choose(goal, generations);
    } catch (ArchiveException e) {
      failure = e;
    }
    Optional<SegmentName> first = noteSegment(failure);
    // Retry for as long as each attempt discovers more damaged segments to exclude.
    for (int known = 0; goal instanceof RestoreGoal.Time && known < damageCount(); ) {
      known = damageCount();
      try {
        RestorePoint point =
            archive.choose(goal, generations.stream().map(Generation::intact).toList());
        // Damage must not cause a different generation to be selected.
        if (generations.size() == 1
            || first.filter(it -> it.generation().equals(point.generation())).isPresent()) {
          return point;
        }
      } catch (ArchiveException e) {
        var _ = noteSegment(e);
      }
    }
    SegmentName segment = first.orElseThrow(() -> failure);
    throw refusal(
        failure,
        generation(segment.generation()),
        segment.hasCuts() ? segment.lastCutMillis() : Long.MAX_VALUE);
  }

  private int damageCount() {
    return generations.stream().mapToInt(generation -> generation.damage().size()).sum();
  }

  /** Records the segment that caused the failure, if any, as damaged, and returns its name. */
  private Optional<SegmentName> noteSegment(ArchiveException failure) {
    Optional<SegmentName> segment =
        generations.stream()
            .flatMap(generation -> generation.objects().stream())
            .map(Target.Listed::name)
            .filter(failure::names)
            .flatMap(name -> SegmentName.parse(name).stream())
            .findFirst();
    segment.ifPresent(it -> note(generation(it.generation()), it.object(), failure));
    return segment;
  }

  private Generation generation(String name) {
    return generations.stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
  }

  private Generation note(Generation found, String object, ArchiveException failure) {
    Generation noted = found.withDamage(Map.of(object, failure));
    generations.replaceAll(it -> it.name().equals(found.name()) ? noted : it);
    return noted;
  }

  private static Optional<ArchiveException> damageOf(Generation found, RestorePoint point) {
    return found
        .damageOf(point.backup())
        .or(() ->
            point.segments().stream()
                .flatMap(it -> Stream.ofNullable(found.damage().get(it.name().object())))
                .findFirst());
  }

  /**
   * Returns a point with the same cut that uses only intact objects. There is none for a backup's
   * own cut, which is not recorded in the log.
   */
  private static Optional<RestorePoint> samePoint(Generation found, RestorePoint point) {
    if (point.segments().isEmpty()) {
      return Optional.empty();
    }
    long last = point.segments().getLast().name().last();
    Generation intact = found.intact();
    for (BackupManifest backup : intact.backups().reversed()) {
      List<StoredSegment> log =
          intact.logAfter(backup).stream().filter(it -> it.name().first() <= last).toList();
      if (backup.getChain().equals(point.backup().getChain())
          && backup.getId().compareTo(point.backup().getId()) <= 0
          && !log.isEmpty()
          && log.getLast().name().last() >= last) {
        return Optional.of(
                new RestorePoint(
                    found.name(), backup, point.cut(), point.consistent(), log, point.notices()))
            .filter(RestorePoint::hasAllGroups);
      }
    }
    return Optional.empty();
  }

  private ArchiveException refusal(ArchiveException failure, Generation found, long wantedMillis)
      throws IOException {
    return new ArchiveException(
        failure.reason(), failure.getMessage() + ". " + advice(found, wantedMillis), failure);
  }

  /**
   * Returns a message that recommends the newest usable point up to {@code wantedMillis}, or else
   * the first one after it.
   */
  private String advice(Generation found, long wantedMillis) throws IOException {
    List<BackupManifest> candidates = new ArrayList<>();
    for (BackupManifest backup : found.backups()) {
      candidates.add(backup.getCut().getMillis() <= wantedMillis ? 0 : candidates.size(), backup);
    }
    ReadBack readBack = new ReadBack(archive, found, ProgressMeter.silent());
    long budget = proofBytes;
    for (BackupManifest backup : candidates) {
      if (readBack.found().damageOf(backup).isPresent()) {
        continue;
      }
      budget -= readBack.unreadBytes(backup);
      if (budget >= 0 && !readBack.isWhole(backup)) {
        continue;
      }
      String state = budget >= 0 ? "is whole" : "has no known damage";
      long reach = backup.getCut().getMillis();
      for (StoredSegment segment : readBack.found().intact().logAfter(backup)) {
        budget -= segment.size();
        if (segment.name().lastCutMillis() > wantedMillis
            || (budget >= 0 && !readBack.isIntact(segment))) {
          break;
        }
        reach = Math.max(reach, segment.name().lastCutMillis());
      }
      return "The backup %1$s %2$s. Restore it with %3$s--to %1$s%4$s"
          .formatted(
              backup.getId(),
              state,
              generations.size() > 1 ? "--generation " + found.name() + " " : "",
              reach > backup.getCut().getMillis()
                  ? ", or together with its log with --to "
                      + Instant.ofEpochMilli(new CutTimes(archive.store(), found).of(reach))
                  : "");
    }
    return "No backup of the generation %s is whole%s"
        .formatted(
            found.name(),
            generations.size() > 1 ? ". `flotilla backup list` shows the other generations" : "");
  }
}
