package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.admin.v1.BackupTargetStatus;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.TargetRecord;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;

/**
 * Computes the age of the backups in each target and whether they are overdue. A target is written
 * either continuously by the backup service, or by individual backups. Its writer reports the time
 * of its newest complete backup ({@code backupMillis}) and of its newest restore point ({@code
 * restorableMillis}), both on the metadata group's {@link LeaderClock}.
 *
 * @param groupMillis the current time of that clock, if this node hosts the group. It takes
 *     precedence over the node's wall clock, which may be wrong
 */
record BackupAges(
    SortedMap<String, TargetRecord> targets, OptionalLong groupMillis, long wallMillis) {
  /** A continuous backup's maximum age: twice the longest interval between restore points. */
  static final long SERVICE_LIMIT_MILLIS = TimeUnit.MINUTES.toMillis(1);

  static final long BACKUP_LIMIT_MILLIS = TimeUnit.DAYS.toMillis(2);

  /** The age after which an unrepeated backup counts as a one-off, and is no longer overdue. */
  static final long ONE_OFF_MILLIS = TimeUnit.DAYS.toMillis(14);

  private static final long CLOCK_SKEW_MILLIS = 5_000;

  /** The timestamp that a backup process reports when its target no longer has any backup. */
  private static final long NO_TIMESTAMP = 1;

  private record EvaluatedTarget(long restorableMillis, BackupTargetStatus status) {
    long age() {
      return status.hasRestorableAgeMillis() ? status.getRestorableAgeMillis() : Long.MAX_VALUE;
    }
  }

  /**
   * Orders targets so that the last one supplies the cluster's backup age in the status. An overdue
   * target ranks highest. Next comes a continuous target: individual backups are normally much
   * older, and showing their age would suggest that the backup service is down. A target without an
   * age limit ranks lowest.
   */
  private static final Comparator<EvaluatedTarget> WORST_LAST =
      Comparator.comparing((EvaluatedTarget each) -> each.status.getLate())
          .thenComparing(each -> !each.status.getLate() && each.status.getContinuous())
          .thenComparing(each -> each.status.getLimitMillis() > 0)
          .thenComparingLong(
              each -> each.status.getLimitMillis() > 0 ? each.age() : each.restorableMillis);

  BackupStatus status() {
    long newest = targets.values().stream().mapToLong(BackupAges::restorableMillis).max().orElse(0);
    boolean hasService = targets.values().stream().anyMatch(it -> it.getProgress().getContinuous());
    BackupStatus.Builder all =
        BackupStatus.newBuilder()
            .setContinuous(hasService)
            .setAgesUnknown(targets.values().stream().anyMatch(this::isInTheFuture));
    List<EvaluatedTarget> evaluated =
        targets.entrySet().stream()
            .map(target -> {
              long timestamp = restorableMillis(target.getValue());
              boolean isNewest = !hasService && timestamp == newest && timestamp > 0;
              return new EvaluatedTarget(
                  timestamp,
                  evaluate(target.getKey(), target.getValue(), isNewest, all.getAgesUnknown()));
            })
            .toList();
    evaluated.forEach(each -> all.addTargets(each.status));
    for (TargetRecord target : targets.values()) {
      all.setGaps(all.getGaps() + target.getProgress().getGaps())
          .setSpooledBytes(all.getSpooledBytes() + target.getProgress().getSpooledBytes());
    }
    EvaluatedTarget worst = evaluated.stream().max(WORST_LAST).orElseThrow();
    all.setRestorableMillis(worst.restorableMillis);
    if (worst.status.hasRestorableAgeMillis()) {
      all.setRestorableAgeMillis(worst.status.getRestorableAgeMillis());
    }
    if (worst.status.hasBackupAgeMillis()) {
      all.setBackupAgeMillis(worst.status.getBackupAgeMillis());
    }
    return all.build();
  }

  /**
   * Returns the status of one target. {@code isNewest} means that it has the cluster's newest
   * backup and there is no backup service.
   */
  private BackupTargetStatus evaluate(
      String name, TargetRecord target, boolean isNewest, boolean agesUnknown) {
    ArchiveProgress progress = target.getProgress();
    BackupTargetStatus.Builder status =
        BackupTargetStatus.newBuilder()
            .setName(name)
            .setContinuous(progress.getContinuous())
            .setStopped(
                progress.getContinuous()
                    && groupMillis.isPresent()
                    && target.getWriter().getExpiresAtMillis() <= groupMillis.getAsLong())
            .addAllFailingTasks(progress.getFailingTasksList());
    if (!agesUnknown && progress.getBackupMillis() > NO_TIMESTAMP) {
      status.setBackupAgeMillis(age(progress.getBackupMillis(), target.getBackupAheadMillis()));
    }
    long age = Long.MAX_VALUE;
    if (!agesUnknown && restorableMillis(target) > 0) {
      age = age(restorableMillis(target), restorableAheadMillis(target));
      status.setRestorableAgeMillis(age);
    }
    long limit = maxAgeMillis(target, isNewest, age);
    return status.setLimitMillis(limit).setLate(!agesUnknown && limit > 0 && age > limit).build();
  }

  /** Returns the age above which a target is overdue ("late"), or 0 if there is no limit. */
  private static long maxAgeMillis(TargetRecord target, boolean isNewest, long age) {
    // The time between the last two backups, or 0 if all were taken within an hour of the first.
    long interval = target.getBackupIntervalMillis();
    if (target.getProgress().getContinuous()) {
      return SERVICE_LIMIT_MILLIS;
    }
    if (isNewest && (interval > 0 || age <= ONE_OFF_MILLIS)) {
      return BACKUP_LIMIT_MILLIS;
    }
    return interval == 0 ? 0 : Math.max(BACKUP_LIMIT_MILLIS, 2 * interval);
  }

  /**
   * Returns the age of a restore point. If the group's clock was ahead of the nodes' wall clocks,
   * it understates the age: it runs slowly to let them catch up, and stands still while the group
   * is down. The age is then also computed from this node's wall clock, and the greater one is
   * used.
   *
   * @param aheadMillis how far the group's clock was ahead when the restore point was recorded
   */
  private long age(long timestamp, long aheadMillis) {
    long byGroup = groupMillis.orElse(wallMillis) - timestamp;
    long byClock = aheadMillis > CLOCK_SKEW_MILLIS ? wallMillis - (timestamp - aheadMillis) : 0;
    return Math.max(0, Math.max(byGroup, byClock));
  }

  private boolean isInTheFuture(TargetRecord target) {
    long timestamp = restorableMillis(target);
    long now = groupMillis.orElse(wallMillis + restorableAheadMillis(target));
    return timestamp > now + CLOCK_SKEW_MILLIS;
  }

  /** Returns the timestamp of the target's newest restore point, or 0 if there is none. */
  private static long restorableMillis(TargetRecord target) {
    ArchiveProgress progress = target.getProgress();
    long timestamp = Math.max(progress.getRestorableMillis(), progress.getBackupMillis());
    return timestamp > NO_TIMESTAMP ? timestamp : 0;
  }

  private static long restorableAheadMillis(TargetRecord target) {
    return target.getProgress().getRestorableMillis() > target.getProgress().getBackupMillis()
        ? target.getRestorableAheadMillis()
        : target.getBackupAheadMillis();
  }
}
