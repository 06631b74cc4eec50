package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ReadBack;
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
 * Deletes expired backups and logs from a target (backup storage location), after verifying that an
 * intact backup remains. They are first removed from the inventory, the catalog of what must exist.
 * Expiry applies only to the writer's own generation (timeline of the cluster), because another
 * generation may belong to a cluster that is still running, or be the last copy from before a
 * restore.
 */
public final class Pruner {
  private static final String WAY_OUT = ", or add --allow-last to delete it all the same";

  /** Determines how far back every point in time stays restorable. */
  public interface Period {
    long millis(Generation found, long groupMillis);
  }

  private final WriterSession session;
  private final ProgressMeter progress;
  private final boolean dryRun;

  public Pruner(WriterSession session, ProgressMeter progress, boolean dryRun) {
    this.session = session;
    this.progress = progress;
    this.dryRun = dryRun;
  }

  /**
   * Prunes the target, keeping every restorable time within the retention period, and the newest
   * intact backup.
   */
  public Pruned prune(Duration keep) throws IOException {
    return prune(keep, _ -> {});
  }

  /**
   * Prunes with a fixed retention period.
   *
   * @param cutOff receives the start of the period, by the earlier of the cluster's and the local
   *     clock, before anything is deleted
   */
  public Pruned prune(Duration keep, Consumer<Instant> cutOff) throws IOException {
    return prune((_, _) -> keep.toMillis(), () -> "", cutOff);
  }

  /**
   * Prunes with a computed retention period.
   *
   * @param liveChain supplies the chain (gap-free run of log segments) to which the backup service
   *     is appending
   */
  public Pruned prune(Period period, Supplier<String> liveChain, Consumer<Instant> cutOff)
      throws IOException {
    Generation found = read();
    // Read the chain and the clocks after the listing, so that nothing in the listing is newer than
    // they are.
    String chain = liveChain.get();
    long groupMillis = groupMillis();
    long clockMillis = session.clock().wallMillis();
    long keepMillis = period.millis(found, groupMillis);
    cutOff.accept(
        Instant.ofEpochMilli(Math.max(0, Math.min(groupMillis, clockMillis) - keepMillis)));
    ReadBack readBack = new ReadBack(session.archive(), found, progress);
    Expiry expiry =
        Expiry.decide(new RetentionClock(found, groupMillis, clockMillis), keepMillis, readBack);
    return carryOut(readBack.found(), expiry.expired(), expiry.spared(), chain, groupMillis);
  }

  /** Deletes one backup of the writer's generation, or the whole of another generation. */
  public Pruned drop(String name) throws IOException {
    return drop(name, false);
  }

  /**
   * Deletes one backup, or another generation.
   *
   * @param allowLast whether to delete even if no intact backup would remain
   */
  public Pruned drop(String name, boolean allowLast) throws IOException {
    Generation own = read();
    if (own.backupIds().contains(name)) {
      if (!allowLast) {
        requireWhole(own, name, name + " is the last backup%s. Create another one first");
      }
      return carryOut(own, new TreeSet<>(Set.of(name)), new TreeSet<>(), "", groupMillis());
    }
    if (name.equals(own.name()) || !session.archive().generationNames().contains(name)) {
      throw ArchiveException.refused(
          name
              + " is neither a backup of the cluster's current generation nor an earlier generation");
    }
    if (!allowLast) {
      requireWhole(own, "", "the cluster's current generation has no backup%s. Create one first");
    }
    Generation other = session.archive().generation(name);
    if (isStillWritten(other, own)) {
      throw ArchiveException.refused(
          "another cluster still writes the generation %s. Stop its backups, and try again in a minute"
              .formatted(name));
    }
    return dropGeneration(other);
  }

  private long groupMillis() throws IOException {
    return session.source().record().getMetaMillis();
  }

  /**
   * Reads the generation, and fails if the listing omits an existing manifest, whose objects would
   * appear unreferenced.
   */
  private Generation read() throws ArchiveException {
    Generation found = session.read();
    String folder = ObjectNames.backups(found.name());
    SortedSet<String> manifests = new TreeSet<>();
    found.backups().forEach(backup -> manifests.add(folder + backup.getId()));
    session.archive().store().list(folder).stream()
        .map(Target.Listed::name)
        .forEach(manifests::add);
    for (String manifest : manifests) {
      if (found.listed(manifest).isEmpty()) {
        throw new ArchiveException(
            ArchiveException.Reason.UNAVAILABLE,
            "the listing of %s lacks %s, which is there, so nothing is deleted"
                .formatted(session.archive().store().place(), manifest));
      }
    }
    return found;
  }

  /**
   * Throws unless an intact backup other than {@code except} exists.
   *
   * @param refusal the error message, with a {@code %s} after the word "backup" for details of any
   *     damage
   */
  private void requireWhole(Generation own, String except, String refusal) throws IOException {
    ReadBack readBack = new ReadBack(session.archive(), own, progress);
    String why = "";
    for (BackupManifest backup : own.backups().reversed()) {
      if (!backup.getId().equals(except)) {
        if (readBack.isWhole(backup)) {
          return;
        }
        why = readBack.found().damageOf(backup).orElseThrow().getMessage();
      }
    }
    throw ArchiveException.refused(
        refusal.formatted("".equals(why) ? "" : " that may be whole (" + why + ")") + WAY_OUT);
  }

  /**
   * Returns whether another cluster appears to be writing {@code other}. A restored cluster may run
   * alongside the original, which holds a separate lease.
   */
  private boolean isStillWritten(Generation other, Generation own) {
    long newest = other.newestMillis();
    return Math.abs(session.clock().wallMillis() - newest) < RestorableRange.MAX_CUT_DISTANCE_MILLIS
        && own.backups().stream().anyMatch(backup -> backup.getCut().getMillis() < newest);
  }

  private Pruned dropGeneration(Generation other) throws IOException {
    SortedSet<String> all = other.backupIds();
    if (dryRun) {
      return planned(RetentionPlan.without(other, all, "", ""), new TreeSet<>(), Map.of());
    }
    session.emptyInventoryOf(other);
    Pruned pruned =
        delete(other, all, new TreeSet<>(), gone -> RetentionPlan.without(other, gone, "", ""));
    if (pruned.failures().isEmpty()) {
      session.deleteInventoryOf(other);
    }
    return pruned;
  }

  private Pruned carryOut(
      Generation found,
      SortedSet<String> expired,
      SortedSet<String> spared,
      String liveChain,
      long groupMillis)
      throws IOException {
    String marker = StartMarkers.pending(found, groupMillis).orElse("");
    Function<SortedSet<String>, RetentionPlan> planner =
        ids -> {
          RetentionPlan all = RetentionPlan.without(found, ids, liveChain, marker);
          return found.hasInventory() ? all : all.onlyWhatItsBackupsName(found);
        };
    // Without an inventory, only the listing shows which backups share an object. Defer deleting
    // objects to the next run, which has both.
    Function<SortedSet<String>, RetentionPlan> careful =
        found.hasInventory() ? planner : planner.andThen(RetentionPlan::onlyManifests);
    RetentionPlan plan = planner.apply(expired);
    if (dryRun || found.objects().isEmpty()) {
      return planned(careful.apply(expired), spared, found.damage());
    }
    try {
      session.withdraw(found, plan.backups(), plan.chains());
      if (!found.hasInventory()) {
        enterReportedBackup(found);
      }
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.PROTECTED
          || (plan.backups().isEmpty() && plan.objects().isEmpty())) {
        throw e;
      }
      // A full target has no space for a new inventory, and the deletions would invalidate the old
      // one.
      session.discardInventory();
      careful = planner;
    }
    Pruned pruned = delete(found, expired, spared, careful);
    // This call also adds back the backups that the target refused to delete.
    session.withdraw(found, pruned.backups(), planner.apply(pruned.backups()).chains());
    return pruned;
  }

  /**
   * Adds the newest backup reported to the cluster to the inventory, in case the listing omitted
   * it.
   */
  private void enterReportedBackup(Generation found) throws IOException {
    String id = ObjectNames.backupId(session.earlierProgress().getBackupMillis());
    if (!found.backupIds().contains(id)) {
      String manifest = ObjectNames.backups(found.name()) + id;
      try {
        session.enterBackup(session.archive().store().get(manifest, BackupManifest.parser()));
      } catch (ArchiveException e) {
        if (!e.concernsOneObject()) {
          throw e;
        }
      }
    }
  }

  private static Pruned planned(
      RetentionPlan plan, SortedSet<String> spared, Map<String, ArchiveException> damage) {
    return new Pruned(plan.backups(), plan.objects(), plan.unreadable(), spared, damage, List.of());
  }

  /**
   * Deletes the manifests, and only then selects the objects to delete, because a backup whose
   * manifest could not be deleted must keep its objects.
   */
  private Pruned delete(
      Generation found,
      SortedSet<String> backups,
      SortedSet<String> spared,
      Function<SortedSet<String>, RetentionPlan> planner)
      throws IOException {
    Deletion deletion = new Deletion(session, found, progress);
    RetentionPlan plan = planner.apply(deletion.deleteManifests(backups));
    deletion.deleteObjects(plan);
    return new Pruned(
        plan.backups(),
        deletion.deleted(),
        plan.unreadable(),
        spared,
        found.damage(),
        deletion.failures());
  }
}
