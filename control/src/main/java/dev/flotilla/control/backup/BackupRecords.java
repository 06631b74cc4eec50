package dev.flotilla.control.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import dev.flotilla.proto.source.v1.UpdateRecordRequest.Step;
import dev.flotilla.proto.source.v1.Writer;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** The rules by which writers change the record of backups in {@code meta}. */
public final class BackupRecords {
  /** Outside the cluster's state, which every process follows and every node writes to disk. */
  public static final String KEY = "backup/record";

  public static final int MIN_TTL_MILLIS = 1_000;
  public static final int MAX_TTL_MILLIS = 600_000;

  /** For how long the log waits for an archiving agent that restarts. */
  static final long SUCCESSOR_MILLIS = 600_000;

  static final int MAX_TARGETS = 16;
  private static final int MAX_TEXT = 1_024;
  private static final int MAX_GROUPS = 4_096;

  /** Another writer has the lease, or has had it since the caller took it. */
  public static final class NotTheWriterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotTheWriterException(String message) {
      super(message);
    }
  }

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

  /**
   * The record after a step. Each step may be repeated.
   *
   * @param nowMillis the time of {@code meta}'s leader
   * @throws IllegalArgumentException when the request is malformed
   */
  public static BackupRecord update(
      BackupRecord record, UpdateRecordRequest request, long nowMillis, RandomGenerator random) {
    validate(request);
    TargetRecord old =
        record.getTargetsOrDefault(request.getTarget(), TargetRecord.getDefaultInstance());
    Writer last = old.getWriter();
    boolean own = last.getToken() == request.getToken();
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
    if (record.getGeneration() == 0) {
      next.setGeneration(random.nextLong(1, Long.MAX_VALUE));
    }
    if (!old.hasWriter() && record.getTargetsCount() >= MAX_TARGETS) {
      next.removeTargets(idlest(record, nowMillis));
    }
    return next.putTargets(request.getTarget(), target(old, own, request, nowMillis)).build();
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
    progress
        .setRestorableMillis(Math.max(progress.getRestorableMillis(), known.getRestorableMillis()))
        .setBackupMillis(Math.max(progress.getBackupMillis(), known.getBackupMillis()));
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

  private static String idlest(BackupRecord record, long nowMillis) {
    return new TreeMap<>(record.getTargetsMap())
        .entrySet().stream()
            .filter(target -> target.getValue().getWriter().getExpiresAtMillis() <= nowMillis)
            .min(
                Comparator.comparingLong(
                    target -> target.getValue().getWriter().getExpiresAtMillis()))
            .map(Map.Entry::getKey)
            .orElseThrow(
                () -> new NotTheWriterException(MAX_TARGETS + " other targets are being written"));
  }

  private static void validate(UpdateRecordRequest request) {
    require(
        request.getStep() != Step.STEP_UNSPECIFIED && request.getStep() != Step.UNRECOGNIZED,
        "a step");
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
