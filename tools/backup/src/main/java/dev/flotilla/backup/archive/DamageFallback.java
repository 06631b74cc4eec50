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
 * same chain reaches the same cut by replaying more log. Any other restore point would lose writes,
 * so it is only recommended in the error message. Damage is tracked per {@link Generation}.
 */
public final class DamageFallback {
  /** A larger backup is recommended unverified, so that the error is reported promptly. */
  private static final long MAX_VERIFY_BYTES = 1L << 30;

  public interface Reader<R> {
    R read(RestorePoint point) throws IOException;
  }

  private final Archive archive;
  private final List<Generation> generations;
  private final long maxVerifyBytes;

  private DamageFallback(Archive archive, List<Generation> generations, long maxVerifyBytes) {
    this.archive = archive;
    this.generations = new ArrayList<>(generations);
    this.maxVerifyBytes = maxVerifyBytes;
  }

  /** Returns an instance for a restore, which verifies a backup before recommending it. */
  public static DamageFallback of(Archive archive, List<Generation> generations) {
    return new DamageFallback(archive, generations, MAX_VERIFY_BYTES);
  }

  /** Returns the newest cut's restore point, given the known damage. Reads no backup data. */
  public static RestorePoint previewNewest(Archive archive, List<Generation> generations)
      throws IOException {
    return new DamageFallback(archive, generations, 0).choose(new RestoreGoal.NewestCut());
  }

  /** Selects a point like {@link Archive#choose}, but avoids objects known to be damaged. */
  public RestorePoint choose(RestoreGoal goal) throws IOException {
    RestorePoint point = chooseFromListing(goal);
    Generation generation = generation(point.generation());
    Optional<ArchiveException> damage = damageOf(generation, point);
    if (damage.isEmpty()) {
      return point;
    }
    Optional<RestorePoint> same = equivalentPoint(generation, point);
    if (same.isPresent()) {
      return same.get();
    }
    // A time goal means the newest restorable cut up to it, so an earlier cut may satisfy it.
    Generation intact = generation.intact();
    if (goal instanceof RestoreGoal.Time
        && intact.ranges().stream().anyMatch(range -> range.contains(point.cut().getMillis()))) {
      return archive.choose(new RestoreGoal.Label(point.cut().getMillis()), List.of(intact));
    }
    throw withAdvice(damage.get(), generation, point.cut().getMillis());
  }

  /**
   * Applies {@link RollForward#to} for a bulk deletion of {@code prefix} that began at {@code
   * millis}.
   */
  public RestorePoint rollForward(RestorePoint cut, long millis, ByteString prefix)
      throws IOException {
    return RollForward.to(millis, prefix, cut, archive, generation(cut.generation()));
  }

  /** Runs the reader, retrying from another backup of the point if an object is unreadable. */
  public <R> R read(RestorePoint point, Reader<R> reader) throws IOException {
    // The loop terminates because each iteration excludes one more object.
    for (RestorePoint candidate = point; ; ) {
      try {
        return reader.read(candidate);
      } catch (ArchiveException e) {
        candidate = fallBack(candidate, e);
      }
    }
  }

  /**
   * Returns an equivalent point that avoids the object that caused the failure. If there is none,
   * throws the failure with advice appended.
   */
  private RestorePoint fallBack(RestorePoint point, ArchiveException failure) throws IOException {
    String object = objectAtFault(point, failure).orElseThrow(() -> failure);
    Generation generation = recordDamage(generation(point.generation()), object, failure);
    Optional<RestorePoint> same = equivalentPoint(generation, point);
    if (same.isEmpty()) {
      throw withAdvice(failure, generation, point.cut().getMillis());
    }
    return same.get();
  }

  /** Returns the name of the point's object or segment that caused the failure, if any. */
  public static Optional<String> objectAtFault(RestorePoint point, ArchiveException failure) {
    Stream<String> objects =
        ManifestObjects.objects(point.backup()).stream()
            .map(object -> ObjectNames.objects(point.generation()) + object.getName());
    return Stream.concat(objects, point.segments().stream().map(it -> it.name().objectName()))
        .filter(failure::isCausedBy)
        .findFirst();
  }

  /**
   * Selects a point mainly from object names. Selection can still hit damage, because it reads the
   * segment that contains the cut, and several segments when it searches for a time.
   */
  private RestorePoint chooseFromListing(RestoreGoal goal) throws IOException {
    ArchiveException failure;
    try {
      return archive.choose(goal, generations);
    } catch (ArchiveException e) {
      failure = e;
    }
    Optional<SegmentName> first = recordDamagedSegment(failure);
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
        var _ = recordDamagedSegment(e);
      }
    }
    SegmentName segment = first.orElseThrow(() -> failure);
    throw withAdvice(
        failure,
        generation(segment.generation()),
        segment.hasCuts() ? segment.lastCutMillis() : Long.MAX_VALUE);
  }

  private int damageCount() {
    return generations.stream().mapToInt(generation -> generation.damage().size()).sum();
  }

  /** Records the segment that caused the failure, if any, as damaged, and returns its name. */
  private Optional<SegmentName> recordDamagedSegment(ArchiveException failure) {
    Optional<SegmentName> segment =
        generations.stream()
            .flatMap(generation -> generation.objects().stream())
            .map(Target.ObjectInfo::name)
            .filter(failure::isCausedBy)
            .flatMap(name -> SegmentName.parse(name).stream())
            .findFirst();
    segment.ifPresent(it -> recordDamage(generation(it.generation()), it.objectName(), failure));
    return segment;
  }

  private Generation generation(String name) {
    return generations.stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
  }

  private Generation recordDamage(Generation generation, String object, ArchiveException failure) {
    Generation updated = generation.withDamage(Map.of(object, failure));
    generations.replaceAll(it -> it.name().equals(generation.name()) ? updated : it);
    return updated;
  }

  private static Optional<ArchiveException> damageOf(Generation generation, RestorePoint point) {
    return generation
        .damageOf(point.backup())
        .or(() ->
            point.segments().stream()
                .flatMap(it -> Stream.ofNullable(generation.damage().get(it.name().objectName())))
                .findFirst());
  }

  /**
   * Returns a point with the same cut that uses only intact objects. A point without segments has
   * no equivalent: its cut is recorded only in its backup, and not in the log that an earlier
   * backup would replay.
   */
  private static Optional<RestorePoint> equivalentPoint(Generation generation, RestorePoint point) {
    if (point.segments().isEmpty()) {
      return Optional.empty();
    }
    long lastSequence = point.segments().getLast().name().last();
    Generation intact = generation.intact();
    for (BackupManifest backup : intact.backups().reversed()) {
      List<StoredSegment> log =
          intact.logAfter(backup).stream().filter(it -> it.name().first() <= lastSequence).toList();
      if (backup.getChain().equals(point.backup().getChain())
          && backup.getId().compareTo(point.backup().getId()) <= 0
          && !log.isEmpty()
          && log.getLast().name().last() >= lastSequence) {
        return Optional.of(
                new RestorePoint(
                    generation.name(),
                    backup,
                    point.cut(),
                    point.consistent(),
                    log,
                    point.notices()))
            // Every group in the cut needs a checkpoint to replay its log from.
            .filter(RestorePoint::hasAllGroups);
      }
    }
    return Optional.empty();
  }

  private ArchiveException withAdvice(
      ArchiveException failure, Generation generation, long wantedMillis) throws IOException {
    return new ArchiveException(
        failure.reason(), failure.getMessage() + ". " + advice(generation, wantedMillis), failure);
  }

  /** Recommends the newest usable point up to {@code wantedMillis}, or else the next one. */
  private String advice(Generation generation, long wantedMillis) throws IOException {
    List<BackupManifest> candidates = new ArrayList<>();
    for (BackupManifest backup : generation.backups()) {
      candidates.add(backup.getCut().getMillis() <= wantedMillis ? 0 : candidates.size(), backup);
    }
    IntegrityChecker integrity = new IntegrityChecker(archive, generation, ProgressMeter.silent());
    long budget = maxVerifyBytes;
    for (BackupManifest backup : candidates) {
      if (integrity.generation().damageOf(backup).isPresent()) {
        continue;
      }
      budget -= integrity.unreadBytes(backup);
      if (budget >= 0 && !integrity.verifyBackup(backup)) {
        continue;
      }
      String state = budget >= 0 ? "is whole" : "has no known damage";
      long restorableMillis = backup.getCut().getMillis();
      for (StoredSegment segment : integrity.generation().intact().logAfter(backup)) {
        budget -= segment.size();
        if (segment.name().lastCutMillis() > wantedMillis
            || (budget >= 0 && !integrity.verifySegment(segment))) {
          break;
        }
        restorableMillis = Math.max(restorableMillis, segment.name().lastCutMillis());
      }
      return "The backup %1$s %2$s. Restore it with %3$s--to %1$s%4$s"
          .formatted(
              backup.getId(),
              state,
              generations.size() > 1 ? "--generation " + generation.name() + " " : "",
              restorableMillis > backup.getCut().getMillis()
                  ? ", or together with its log with --to "
                      + Instant.ofEpochMilli(
                          new CutTimes(archive.store(), generation).timeOf(restorableMillis))
                  : "");
    }
    return "No backup of the generation %s is whole%s"
        .formatted(
            generation.name(),
            generations.size() > 1 ? ". `flotilla backup list` shows the other generations" : "");
  }
}
