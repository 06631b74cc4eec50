package dev.flotilla.control.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.proto.health.v1.FailingTask;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import dev.flotilla.proto.source.v1.UpdateRecordRequest.Step;
import dev.flotilla.proto.source.v1.Writer;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The state transitions of the backup record, which the metadata group stores. For each target, the
 * record holds the backup progress (the times of the last backup and of the newest restorable
 * point) and a lease that admits one writing process at a time, identified by a token. The record
 * also identifies the cluster's generation and the generations it descends from.
 */
public final class BackupRecords {
  /**
   * The record's key, which is outside the prefix of the keys that describe nodes and groups. Under
   * that prefix, each lease renewal would be sent to every process, and make every node rewrite its
   * copy of those keys on disk.
   */
  public static final String KEY = "backup/record";

  public static final int MIN_TTL_MILLIS = 1_000;
  public static final int MAX_TTL_MILLIS = 600_000;

  /** How long nodes retain unarchived log entries for a restarting log archiver. */
  static final long ARCHIVER_RESTART_GRACE_MILLIS = 600_000;

  /** The number of targets beyond which a new target evicts one that expects no further backup. */
  static final int MAX_TARGETS = 16;

  /**
   * The hard limit on targets. A target that still expects backups is never evicted, because its
   * overdue backups would then raise no alert.
   */
  static final int HARD_MAX_TARGETS = 64;

  /** Backups within this time of a target's first backup do not count as a recurring schedule. */
  private static final long MIN_SCHEDULE_SPAN_MILLIS = 3_600_000;

  private static final int MAX_ANCESTORS = 64;
  private static final int MAX_TEXT_LENGTH = 1_024;
  private static final int MAX_GROUPS = 4_096;

  /** Thrown if another writer holds the lease, or has held it since the caller acquired it. */
  public static final class NotTheWriterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotTheWriterException(String message) {
      super(message);
    }
  }

  /**
   * The state of the metadata group's leader at the time of an update.
   *
   * @param millis the time of the metadata group's replicated clock
   * @param aheadMillis how far that time is ahead of the nodes' wall clocks, as after one of them
   *     was set back
   */
  public record UpdateContext(long millis, long aheadMillis) {}

  private BackupRecords() {}

  public static BackupRecord parse(Optional<MetaCopy.Entry> stored) {
    try {
      return stored.isEmpty()
          ? BackupRecord.getDefaultInstance()
          : BackupRecord.parseFrom(stored.get().value());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(KEY + " in meta cannot be read", e);
    }
  }

  /** Returns the initial record of a restored or recovered cluster: only its ancestry. */
  public static BackupRecord childOf(BackupRecord parent) {
    return BackupRecord.newBuilder()
        .addAllAncestors(
            Stream.concat(Stream.of(parent.getGeneration()), parent.getAncestorsList().stream())
                .filter(generation -> generation != 0)
                .limit(MAX_ANCESTORS)
                .toList())
        .build();
  }

  /** Applies {@link #childOf} to a serialized record, or returns empty if that is unreadable. */
  public static Optional<ByteString> serializedChildOf(Optional<ByteString> parent) {
    try {
      BackupRecord child = childOf(BackupRecord.parseFrom(parent.orElse(ByteString.EMPTY)));
      return child.getAncestorsCount() == 0 ? Optional.empty() : Optional.of(child.toByteString());
    } catch (InvalidProtocolBufferException _) {
      return Optional.empty(); // An unreadable record must not prevent a restore.
    }
  }

  /**
   * Returns the record that results from applying the request. Every request is safe to retry.
   *
   * @param nowMillis the time of the metadata group's leader
   * @throws IllegalArgumentException if the request is malformed
   */
  public static BackupRecord update(
      BackupRecord record, UpdateRecordRequest request, long nowMillis, RandomGenerator random) {
    return update(record, request, new UpdateContext(nowMillis, 0), random);
  }

  /** Applies the request with an explicit clock offset. */
  public static BackupRecord update(
      BackupRecord record,
      UpdateRecordRequest request,
      UpdateContext context,
      RandomGenerator random) {
    long nowMillis = context.millis();
    validate(request);
    TargetRecord old =
        record.getTargetsOrDefault(request.getTarget(), TargetRecord.getDefaultInstance());
    Writer last = old.getWriter();
    boolean retires = request.getStep() == Step.STEP_RETIRE;
    boolean holdsLease = !retires && last.getToken() == request.getToken();
    if (request.getStep() == Step.STEP_RELEASE && !holdsLease) {
      return record;
    }
    if (!holdsLease && request.getStep() == Step.STEP_RENEW) {
      throw new NotTheWriterException(
          "the lease for %s has passed to %s"
              .formatted(request.getTarget(), old.hasWriter() ? last.getName() : "nobody"));
    }
    if (!holdsLease && last.getExpiresAtMillis() > nowMillis) {
      throw new NotTheWriterException(
          "%s writes to %s; if it has stopped, its lease ends in %d s"
              .formatted(
                  last.getName(),
                  request.getTarget(),
                  Math.ceilDiv(last.getExpiresAtMillis() - nowMillis, 1_000)));
    }
    BackupRecord.Builder next = record.toBuilder();
    if (retires) {
      return next.removeTargets(request.getTarget()).build();
    }
    // Start a new generation if there is none yet, or if the writer asks to leave the current one
    // after a rollback of the nodes' data.
    if (record.getGeneration() == 0 || record.getGeneration() == request.getLeaveGeneration()) {
      next.setGeneration(random.nextLong(1, Long.MAX_VALUE))
          .clearAncestors()
          .addAllAncestors(childOf(record).getAncestorsList());
    }
    if (request.getLeaveGeneration() != 0) {
      // The progress belonged to the previous generation.
      old = old.toBuilder().clearProgress().build();
    }
    if (!old.hasWriter() && record.getTargetsCount() >= MAX_TARGETS) {
      evictionCandidate(record, nowMillis).ifPresent(next::removeTargets);
    }
    TargetRecord target = updatedTarget(old, holdsLease, request, nowMillis);
    return next.putTargets(request.getTarget(), withHistory(target, old, context)).build();
  }

  private static TargetRecord updatedTarget(
      TargetRecord old, boolean holdsLease, UpdateRecordRequest request, long nowMillis) {
    ArchiveProgress known = old.getProgress();
    ArchiveProgress.Builder progress =
        (request.hasProgress() ? request.getProgress() : known).toBuilder();
    if (!holdsLease && !request.hasProgress()) {
      // A writer reports log entries as archived once they are on its local disk, before it uploads
      // them. A new writer may lack that disk, so clear the archived indexes, which would let the
      // nodes discard entries that it needs.
      progress.clearArchived();
    }
    // A timestamp of 0 means unchanged. Any other value is accepted, even an older one, because the
    // target may have lost objects.
    if (progress.getRestorableMillis() == 0) {
      progress.setRestorableMillis(known.getRestorableMillis());
    }
    if (progress.getBackupMillis() == 0) {
      progress.setBackupMillis(known.getBackupMillis());
    }
    List<FailingTask> failing = Tasks.sanitize(progress.getFailingTasksList());
    progress.clearFailingTasks();
    if (request.getStep() == Step.STEP_RENEW) {
      progress.addAllFailingTasks(failing);
    }
    boolean releases = request.getStep() == Step.STEP_RELEASE;
    long ttlMillis = releases ? 0 : request.getTtlMillis();
    return TargetRecord.newBuilder()
        .setWriter(
            Writer.newBuilder()
                .setName(request.getName())
                .setToken(releases ? 0 : request.getToken())
                .setExpiresAtMillis(nowMillis + ttlMillis))
        .setProgress(progress)
        // How long nodes retain unarchived log entries. A continuous writer is a log archiver.
        .setKeepLogMillis(
            ttlMillis + (progress.getContinuous() ? ARCHIVER_RESTART_GRACE_MILLIS : 0))
        .build();
  }

  /**
   * Adds the fields that distinguish scheduled backups from a one-off backup, and the offsets that
   * convert the backup timestamps to wall-clock time. A timestamp of 1 means that there is no
   * backup.
   */
  private static TargetRecord withHistory(
      TargetRecord target, TargetRecord old, UpdateContext context) {
    long last = old.getProgress().getBackupMillis();
    long backupMillis = target.getProgress().getBackupMillis();
    long first =
        LongStream.of(old.getFirstBackupMillis(), last, backupMillis)
            .filter(millis -> millis > 1)
            .findFirst()
            .orElse(0);
    boolean isRecurring =
        backupMillis > last && last > 1 && backupMillis - first >= MIN_SCHEDULE_SPAN_MILLIS;
    boolean sameRestorePoint =
        target.getProgress().getRestorableMillis() == old.getProgress().getRestorableMillis();
    return target.toBuilder()
        .setFirstBackupMillis(first)
        .setBackupIntervalMillis(isRecurring ? backupMillis - last : old.getBackupIntervalMillis())
        .setBackupAheadMillis(
            backupMillis == last ? old.getBackupAheadMillis() : context.aheadMillis())
        .setRestorableAheadMillis(
            sameRestorePoint ? old.getRestorableAheadMillis() : context.aheadMillis())
        .build();
  }

  /** Returns the target to evict for a new one, or empty if the record should grow instead. */
  private static Optional<String> evictionCandidate(BackupRecord record, long nowMillis) {
    Collection<TargetRecord> all = record.getTargetsMap().values();
    Predicate<TargetRecord> isIdle = target -> target.getWriter().getExpiresAtMillis() <= nowMillis;
    if (all.stream().filter(isIdle.negate()).count() >= MAX_TARGETS) {
      throw new NotTheWriterException(MAX_TARGETS + " other targets are being written");
    }
    long newest = all.stream().mapToLong(it -> it.getProgress().getBackupMillis()).max().orElse(0);
    Predicate<TargetRecord> expectsBackups =
        target ->
            target.getProgress().getContinuous()
                || target.getBackupIntervalMillis() > 0
                || (newest > 0 && target.getProgress().getBackupMillis() == newest);
    Optional<String> longestIdle =
        new TreeMap<>(record.getTargetsMap())
            .entrySet().stream()
                .filter(target -> isIdle.and(expectsBackups.negate()).test(target.getValue()))
                .min(
                    Comparator.comparingLong(
                        target -> target.getValue().getWriter().getExpiresAtMillis()))
                .map(Map.Entry::getKey);
    if (longestIdle.isEmpty() && all.size() >= HARD_MAX_TARGETS) {
      throw new NotTheWriterException(
          "backups are expected in "
              + all.size()
              + " other targets; give one up with flotilla backup retire");
    }
    return longestIdle;
  }

  private static void validate(UpdateRecordRequest request) {
    require(
        request.getStep() != Step.STEP_UNSPECIFIED && request.getStep() != Step.UNRECOGNIZED,
        "a step");
    if (request.getStep() == Step.STEP_RETIRE) {
      require(isText(request.getTarget()), "a target");
      return;
    }
    require(request.getToken() != 0, "a token");
    require(
        isText(request.getTarget()) && isText(request.getName()),
        "a target and a name of 1 to " + MAX_TEXT_LENGTH + " printable characters");
    require(
        request.getTtlMillis() >= MIN_TTL_MILLIS && request.getTtlMillis() <= MAX_TTL_MILLIS,
        "a lease of a second to ten minutes");
    require(
        request.getProgress().getArchivedCount() <= MAX_GROUPS,
        "at most " + MAX_GROUPS + " groups");
  }

  private static boolean isText(String text) {
    return !text.isEmpty()
        && text.length() <= MAX_TEXT_LENGTH
        && text.chars().noneMatch(Character::isISOControl);
  }

  private static void require(boolean condition, String expected) {
    if (!condition) {
      throw new IllegalArgumentException("expected " + expected);
    }
  }
}
