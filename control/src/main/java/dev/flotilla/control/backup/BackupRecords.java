package dev.flotilla.control.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.proto.health.v1.FailingTask;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import dev.flotilla.proto.source.v1.UpdateRecordRequest.Step;
import dev.flotilla.proto.source.v1.Writer;
import dev.flotilla.proto.task.Tasks;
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

/** The rules by which writers change the record of backups in {@code meta}. */
public final class BackupRecords {
  /** Outside the cluster's state, which every process follows and every node writes to disk. */
  public static final String KEY = "backup/record";

  public static final int MIN_TTL_MILLIS = 1_000;
  public static final int MAX_TTL_MILLIS = 600_000;

  /** For how long the log waits for an archiving agent that restarts. */
  static final long SUCCESSOR_MILLIS = 600_000;

  /** Beyond this, a target of which no further backup is expected makes room for a new one. */
  static final int MAX_TARGETS = 16;

  /** The others are never forgotten, because that would end their alarms. */
  static final int MAX_WATCHED_TARGETS = 64;

  /** Backups that are closer to a target's first one are no schedule. */
  private static final long ONE_OCCASION_MILLIS = 3_600_000;

  private static final int MAX_ANCESTORS = 64;
  private static final int MAX_TEXT = 1_024;
  private static final int MAX_GROUPS = 4_096;

  /** Another writer has the lease, or has had it since the caller took it. */
  public static final class NotTheWriterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotTheWriterException(String message) {
      super(message);
    }
  }

  /**
   * What the leader of {@code meta} knows at a step.
   *
   * @param millis its time
   * @param aheadMillis how far that is ahead of the clocks
   */
  public record Moment(long millis, long aheadMillis, int level) {}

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

  /** The record that a restored or recovered cluster begins with: it has only its ancestors. */
  public static BackupRecord childOf(BackupRecord parent) {
    return BackupRecord.newBuilder()
        .addAllAncestors(
            Stream.concat(Stream.of(parent.getGeneration()), parent.getAncestorsList().stream())
                .filter(generation -> generation != 0)
                .limit(MAX_ANCESTORS)
                .toList())
        .build();
  }

  /** {@link #childOf} for the stored value; empty if the parent had no record that can be read. */
  public static Optional<ByteString> ofChild(Optional<ByteString> parent) {
    try {
      BackupRecord child = childOf(BackupRecord.parseFrom(parent.orElse(ByteString.EMPTY)));
      return child.getAncestorsCount() == 0 ? Optional.empty() : Optional.of(child.toByteString());
    } catch (InvalidProtocolBufferException _) {
      return Optional.empty(); // no reason to refuse a restore
    }
  }

  /**
   * The record after a step. Each step may be repeated.
   *
   * @param nowMillis the time of {@code meta}'s leader
   * @throws IllegalArgumentException when the request is malformed
   */
  public static BackupRecord update(
      BackupRecord record, UpdateRecordRequest request, long nowMillis, RandomGenerator random) {
    return update(record, request, new Moment(nowMillis, 0, Levels.NEWEST), random);
  }

  /** The same in a cluster whose time may be ahead, or whose level may be lower. */
  public static BackupRecord update(
      BackupRecord record, UpdateRecordRequest request, Moment moment, RandomGenerator random) {
    long nowMillis = moment.millis();
    validate(request);
    TargetRecord old =
        record.getTargetsOrDefault(request.getTarget(), TargetRecord.getDefaultInstance());
    Writer last = old.getWriter();
    boolean retires = request.getStep() == Step.STEP_RETIRE;
    boolean own = !retires && last.getToken() == request.getToken();
    if (request.getStep() == Step.STEP_RELEASE && !own) {
      return record;
    }
    if (!own && request.getStep() == Step.STEP_RENEW) {
      throw new NotTheWriterException(
          "the lease for %s has passed to %s"
              .formatted(request.getTarget(), old.hasWriter() ? last.getName() : "nobody"));
    }
    if (!own && last.getExpiresAtMillis() > nowMillis) {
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
    if (record.getGeneration() == 0 || record.getGeneration() == request.getLeaveGeneration()) {
      next.setGeneration(random.nextLong(1, Long.MAX_VALUE))
          .clearAncestors()
          .addAllAncestors(childOf(record).getAncestorsList());
    }
    if (request.getLeaveGeneration() != 0) {
      old = old.toBuilder().clearProgress().build(); // it was that of another history
    }
    if (!old.hasWriter() && record.getTargetsCount() >= MAX_TARGETS) {
      dispensable(record, nowMillis).ifPresent(next::removeTargets);
    }
    TargetRecord target = target(old, own, request, nowMillis);
    return next.putTargets(
            request.getTarget(),
            moment.level() < Levels.V0_4 ? target : withHistory(target, old, moment))
        .build();
  }

  private static TargetRecord target(
      TargetRecord old, boolean own, UpdateRecordRequest request, long nowMillis) {
    ArchiveProgress known = old.getProgress();
    ArchiveProgress.Builder progress =
        (request.hasProgress() ? request.getProgress() : known).toBuilder();
    if (!own && !request.hasProgress()) {
      // The last writer may have lost what it had spooled.
      progress.clearArchived();
    }
    // A label goes back when the target has lost objects.
    if (progress.getRestorableMillis() == 0) {
      progress.setRestorableMillis(known.getRestorableMillis());
    }
    if (progress.getBackupMillis() == 0) {
      progress.setBackupMillis(known.getBackupMillis());
    }
    List<FailingTask> failing = Tasks.limited(progress.getFailingTasksList());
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
        .setKeepLogMillis(ttlMillis + (progress.getContinuous() ? SUCCESSOR_MILLIS : 0))
        .build();
  }

  /**
   * Adds what tells a schedule from a single backup, and a label from the time that it stands for.
   */
  private static TargetRecord withHistory(TargetRecord target, TargetRecord old, Moment moment) {
    long last = old.getProgress().getBackupMillis();
    long label = target.getProgress().getBackupMillis();
    long first =
        LongStream.of(old.getFirstBackupMillis(), last, label)
            .filter(millis -> millis > 1)
            .findFirst()
            .orElse(0);
    boolean repeats = label > last && last > 1 && label - first >= ONE_OCCASION_MILLIS;
    boolean samePoint =
        target.getProgress().getRestorableMillis() == old.getProgress().getRestorableMillis();
    return target.toBuilder()
        .setFirstBackupMillis(first)
        .setBackupIntervalMillis(repeats ? label - last : old.getBackupIntervalMillis())
        .setBackupAheadMillis(label == last ? old.getBackupAheadMillis() : moment.aheadMillis())
        .setRestorableAheadMillis(samePoint ? old.getRestorableAheadMillis() : moment.aheadMillis())
        .build();
  }

  /** The target that makes room for a new one; empty if the record grows instead. */
  private static Optional<String> dispensable(BackupRecord record, long nowMillis) {
    Collection<TargetRecord> all = record.getTargetsMap().values();
    Predicate<TargetRecord> isIdle = target -> target.getWriter().getExpiresAtMillis() <= nowMillis;
    if (all.stream().filter(isIdle.negate()).count() >= MAX_TARGETS) {
      throw new NotTheWriterException(MAX_TARGETS + " other targets are being written");
    }
    long newest = all.stream().mapToLong(it -> it.getProgress().getBackupMillis()).max().orElse(0);
    Predicate<TargetRecord> isWatched =
        target ->
            target.getProgress().getContinuous()
                || target.getBackupIntervalMillis() > 0
                || (newest > 0 && target.getProgress().getBackupMillis() == newest);
    Optional<String> idlest =
        new TreeMap<>(record.getTargetsMap())
            .entrySet().stream()
                .filter(target -> isIdle.and(isWatched.negate()).test(target.getValue()))
                .min(
                    Comparator.comparingLong(
                        target -> target.getValue().getWriter().getExpiresAtMillis()))
                .map(Map.Entry::getKey);
    if (idlest.isEmpty() && all.size() >= MAX_WATCHED_TARGETS) {
      throw new NotTheWriterException(
          "backups are expected in "
              + all.size()
              + " other targets; give one up with flotilla backup retire");
    }
    return idlest;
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
        "a target and a name of 1 to " + MAX_TEXT + " printable characters");
    require(
        request.getTtlMillis() >= MIN_TTL_MILLIS && request.getTtlMillis() <= MAX_TTL_MILLIS,
        "a lease of a second to ten minutes");
    require(
        request.getProgress().getArchivedCount() <= MAX_GROUPS,
        "at most " + MAX_GROUPS + " groups");
  }

  private static boolean isText(String text) {
    return !text.isEmpty()
        && text.length() <= MAX_TEXT
        && text.chars().noneMatch(Character::isISOControl);
  }

  private static void require(boolean condition, String expected) {
    if (!condition) {
      throw new IllegalArgumentException("expected " + expected);
    }
  }
}
