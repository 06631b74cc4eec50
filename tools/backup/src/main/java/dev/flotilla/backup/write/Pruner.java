package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.IntegrityChecker;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Deletes expired backups and logs from a target, after verifying that an intact backup remains.
 * They are first removed from the inventory. Expiry applies only to the cluster's current
 * generation, because another may belong to a cluster that is still running, or be the last copy
 * from before a restore.
 */
public final class Pruner {
  private static final String ALLOW_LAST_HINT = ", or add --allow-last to delete it all the same";

  /** Determines how far back every point in time stays restorable. */
  public interface RetentionPeriod {
    long millis(Generation generation, long clusterMillis);
  }

  private final WriterSession session;

  private final ProgressMeter progress;
  private final boolean dryRun;

  public Pruner(WriterSession session, ProgressMeter progress, boolean dryRun) {
    this.session = session;
    this.progress = progress;
    this.dryRun = dryRun;
  }

  /** Keeps every restorable time within the retention period, and the newest intact backup. */
  public PruneResult prune(Duration retention) throws IOException {
    return prune(retention, _ -> {});
  }

  /**
   * Prunes with a fixed retention period. Before anything is deleted, {@code cutoffListener}
   * receives the period's start, by the earlier of the cluster's clock and this process's.
   */
  public PruneResult prune(Duration retention, Consumer<Instant> cutoffListener)
      throws IOException {
    return prune((_, _) -> retention.toMillis(), () -> "", cutoffListener);
  }

  /** {@code liveChain} supplies the chain to which continuous log archiving is appending. */
  public PruneResult prune(
      RetentionPeriod period, Supplier<String> liveChain, Consumer<Instant> cutoffListener)
      throws IOException {
    Generation generation = read();
    // Read the chain and the clocks after listing the target's objects. Otherwise a chain that
    // began in between would appear unused, and a new backup would appear to be from the future.
    String chain = liveChain.get();
    long clusterMillis = clusterMillis();
    long localMillis = session.clock().wallMillis();
    long retentionMillis = period.millis(generation, clusterMillis);
    cutoffListener.accept(
        Instant.ofEpochMilli(Math.max(0, Math.min(clusterMillis, localMillis) - retentionMillis)));
    IntegrityChecker integrity = new IntegrityChecker(session.archive(), generation, progress);
    Expiry expiry =
        Expiry.decide(
            new RetentionClock(generation, clusterMillis, localMillis), retentionMillis, integrity);
    return execute(
        integrity.generation(), expiry.expired(), expiry.keptAsFallback(), chain, clusterMillis);
  }

  /** Deletes one backup of the current generation, or the whole of another generation. */
  public PruneResult drop(String name) throws IOException {
    return drop(name, /* allowLast= */ false);
  }

  /** With {@code allowLast}, deletes even if no intact backup would remain. */
  public PruneResult drop(String name, boolean allowLast) throws IOException {
    Generation current = read();
    if (current.backupIds().contains(name)) {
      if (!allowLast) {
        requireIntactBackup(
            current, name, name + " is the last backup%s. Create another one first");
      }
      return execute(current, new TreeSet<>(Set.of(name)), new TreeSet<>(), "", clusterMillis());
    }
    if (name.equals(current.name()) || !session.archive().generationNames().contains(name)) {
      throw ArchiveException.refused(
          name
              + " is neither a backup of the cluster's current generation nor an earlier generation");
    }
    if (!allowLast) {
      requireIntactBackup(
          current, "", "the cluster's current generation has no backup%s. Create one first");
    }
    Generation other = session.archive().generation(name);
    if (isStillWritten(other, current)) {
      throw ArchiveException.refused(
          "another cluster still writes the generation %s. Stop its backups, and try again in a minute"
              .formatted(name));
    }
    return dropGeneration(other);
  }

  /** Returns the current time by the metadata group's clock. */
  private long clusterMillis() throws IOException {
    return session.source().readBackupRecord().getMetaMillis();
  }

  /** Fails if the listing omits an existing manifest, whose objects would appear unreferenced. */
  private Generation read() throws ArchiveException {
    Generation generation = session.read();
    String prefix = ObjectNames.backups(generation.name());
    SortedSet<String> manifests = new TreeSet<>();
    generation.backups().forEach(backup -> manifests.add(prefix + backup.getId()));
    session.archive().store().list(prefix).stream()
        .map(Target.ObjectInfo::name)
        .forEach(manifests::add);
    for (String manifest : manifests) {
      if (generation.findObject(manifest).isEmpty()) {
        throw new ArchiveException(
            ArchiveException.Reason.UNAVAILABLE,
            "the listing of %s lacks %s, which is there, so nothing is deleted"
                .formatted(session.archive().store().canonicalLocation(), manifest));
      }
    }
    return generation;
  }

  /**
   * Throws unless an intact backup other than {@code except} exists.
   *
   * @param messageFormat the error message, with a {@code %s} after the word "backup" for details
   *     of any damage
   */
  private void requireIntactBackup(Generation current, String except, String messageFormat)
      throws IOException {
    IntegrityChecker integrity = new IntegrityChecker(session.archive(), current, progress);
    String damage = "";
    for (BackupManifest backup : current.backups().reversed()) {
      if (!backup.getId().equals(except)) {
        if (integrity.verifyBackup(backup)) {
          return;
        }
        damage = integrity.generation().damageOf(backup).orElseThrow().getMessage();
      }
    }
    throw ArchiveException.refused(
        messageFormat.formatted("".equals(damage) ? "" : " that may be whole (" + damage + ")")
            + ALLOW_LAST_HINT);
  }

  /**
   * Returns whether another cluster appears to be writing {@code other}: its newest cut is recent,
   * and later than a backup of {@code current}. That happens if the original cluster keeps running
   * alongside a restored one, because each cluster grants its leases separately.
   */
  private boolean isStillWritten(Generation other, Generation current) {
    long newest = other.newestMillis();
    return Math.abs(session.clock().wallMillis() - newest) < RestorableRange.MAX_CUT_DISTANCE_MILLIS
        && current.backups().stream().anyMatch(backup -> backup.getCut().getMillis() < newest);
  }

  private PruneResult dropGeneration(Generation other) throws IOException {
    // The empty strings keep nothing for running log archiving or for an unfinished backup.
    SortedSet<String> all = other.backupIds();
    if (dryRun) {
      return dryRunResult(RetentionPlan.forExpired(other, all, "", ""), new TreeSet<>(), Map.of());
    }
    session.emptyInventoryOf(other);
    PruneResult pruned =
        delete(
            other,
            all,
            new TreeSet<>(),
            deletedIds -> RetentionPlan.forExpired(other, deletedIds, "", ""));
    if (pruned.failures().isEmpty()) {
      session.deleteInventoryOf(other);
    }
    return pruned;
  }

  /** Deletes the expired backups, and the objects that are no longer needed. */
  private PruneResult execute(
      Generation generation,
      SortedSet<String> expired,
      SortedSet<String> keptAsFallback,
      String liveChain,
      long clusterMillis)
      throws IOException {
    // Keep the objects of an interrupted backup, so that a retry can reuse them.
    String marker = StartMarkers.pending(generation, clusterMillis).orElse("");
    Function<SortedSet<String>, RetentionPlan> planFor =
        ids -> {
          RetentionPlan all = RetentionPlan.forExpired(generation, ids, liveChain, marker);
          // Without an inventory, an object that no known manifest references may belong to a
          // backup that the listing omitted.
          return generation.hasInventory() ? all : all.onlyReferencedObjects(generation);
        };
    // Even an expired backup's objects may be shared with such an omitted backup. So without an
    // inventory, delete only manifests. This run writes an inventory, and the next one deletes the
    // objects.
    Function<SortedSet<String>, RetentionPlan> safePlanFor =
        generation.hasInventory() ? planFor : planFor.andThen(RetentionPlan::onlyManifests);
    RetentionPlan plan = planFor.apply(expired);
    if (dryRun || generation.objects().isEmpty()) {
      return dryRunResult(safePlanFor.apply(expired), keptAsFallback, generation.damage());
    }
    try {
      session.removeFromInventory(generation, plan.backups(), plan.chains());
      if (!generation.hasInventory()) {
        recordReportedBackup(generation);
      }
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.PROTECTED
          || (plan.backups().isEmpty() && plan.objects().isEmpty())) {
        throw e;
      }
      // Assume that the target is too full for a new inventory. Delete the old one, which would
      // list deleted backups, and free space by deleting objects as well as manifests.
      session.discardInventory();
      safePlanFor = planFor;
    }
    PruneResult pruned = delete(generation, expired, keptAsFallback, safePlanFor);
    // This call also adds back the backups that the target refused to delete.
    session.removeFromInventory(
        generation, pruned.backups(), planFor.apply(pruned.backups()).chains());
    return pruned;
  }

  /** Adds the previous writer's newest backup to the inventory, in case the listing omitted it. */
  private void recordReportedBackup(Generation generation) throws IOException {
    String id = ObjectNames.backupId(session.previousWriterProgress().getBackupMillis());
    if (!generation.backupIds().contains(id)) {
      String manifest = ObjectNames.backups(generation.name()) + id;
      try {
        session.recordBackup(session.archive().store().get(manifest, BackupManifest.parser()));
      } catch (ArchiveException e) {
        if (!e.isUnreadableObject()) {
          throw e;
        }
      }
    }
  }

  /** Reports what the plan would delete. */
  private static PruneResult dryRunResult(
      RetentionPlan plan, SortedSet<String> keptAsFallback, Map<String, ArchiveException> damage) {
    return new PruneResult(
        plan.backups(), plan.objects(), plan.unreadable(), keptAsFallback, damage, List.of());
  }

  /**
   * Deletes the manifests, and only then selects the objects to delete, because a backup whose
   * manifest could not be deleted must keep its objects.
   */
  private PruneResult delete(
      Generation generation,
      SortedSet<String> backups,
      SortedSet<String> keptAsFallback,
      Function<SortedSet<String>, RetentionPlan> planFor)
      throws IOException {
    Deletion deletion = new Deletion(session, generation, progress);
    RetentionPlan plan = planFor.apply(deletion.deleteManifests(backups));
    deletion.deleteObjects(plan);
    return new PruneResult(
        plan.backups(),
        deletion.deleted(),
        plan.unreadable(),
        keptAsFallback,
        generation.damage(),
        deletion.failures());
  }
}
