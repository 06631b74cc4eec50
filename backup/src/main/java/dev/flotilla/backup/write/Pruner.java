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
 * Deletes what a target need not keep, once it has read a backup that remains and found it whole.
 * Age deletes only from the writer's own generation: another one may belong to a cluster that still
 * runs, or be the last copy from before a restore.
 */
public final class Pruner {
  private static final String WAY_OUT = ", or add --allow-last to delete it all the same";

  /** How far back every time stays restorable. */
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

  /** Keeps every restorable time of this period, and the newest backup that is whole. */
  public Pruned prune(Duration keep) throws IOException {
    return prune(keep, _ -> {});
  }

  /**
   * @param cutOff hears the start of the period by the earlier clock, before anything is deleted
   */
  public Pruned prune(Duration keep, Consumer<Instant> cutOff) throws IOException {
    return prune((_, _) -> keep.toMillis(), () -> "", cutOff);
  }

  /**
   * @param liveChain the chain that the service is extending
   */
  public Pruned prune(Period period, Supplier<String> liveChain, Consumer<Instant> cutOff)
      throws IOException {
    Generation found = read();
    // Asked after the listing, so that no chain and no cut in it is newer.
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
   * @param allowLast whether it goes even if no whole backup remains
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

  /** What a missing manifest names would look unused, so its absence must be certain. */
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
   * @param refusal has a place for the qualification of the word "backup"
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

  /** A restored copy may run beside its original, which has a lease of its own. */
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
    // Without an inventory, only the listing says who shares an object. The next round has both.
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
      // A full target has no room for a new inventory, and the old one would soon be wrong.
      session.discardInventory();
      careful = planner;
    }
    Pruned pruned = delete(found, expired, spared, careful);
    // This also enters again the backups that the target has not let go.
    session.withdraw(found, pruned.backups(), planner.apply(pruned.backups()).chains());
    return pruned;
  }

  /** The cluster knows the newest backup, so that one needs no listing. */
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

  /** A backup whose manifest stays keeps its objects, so those are chosen afterwards. */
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
