package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.LogChainListing;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.progress.ProgressMeter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Deletes what a target need not keep. Age deletes only from the writer's own generation: another
 * one may belong to a cluster that still runs, or be the last copy from before a restore.
 */
public final class Pruner {
  private final WriterSession session;
  private final ProgressMeter progress;
  private final boolean dryRun;

  public Pruner(WriterSession session, ProgressMeter progress, boolean dryRun) {
    this.session = session;
    this.progress = progress;
    this.dryRun = dryRun;
  }

  /** Keeps every restorable time of this period, by the cluster's clock, and the newest backup. */
  public RetentionPlan prune(Duration keep) throws IOException {
    return prune(keep, () -> "");
  }

  /**
   * @param liveChain the chain that the service is extending
   */
  public RetentionPlan prune(Duration keep, Supplier<String> liveChain) throws IOException {
    return pruneBefore(cutOff(keep), liveChain);
  }

  /** The start of the period that ends now, by the cluster's clock. */
  public Instant cutOff(Duration keep) throws IOException {
    return Instant.ofEpochMilli(
        Math.max(0, session.source().record().getMetaMillis() - keep.toMillis()));
  }

  /** Keeps every restorable time from the cut-off on, and the newest backup. */
  public RetentionPlan pruneBefore(Instant cutOff) throws IOException {
    return pruneBefore(cutOff, () -> "");
  }

  private RetentionPlan pruneBefore(Instant cutOff, Supplier<String> liveChain) throws IOException {
    Generation found = session.read();
    // Asked after the listing, so that no chain in it is newer.
    return carryOut(
        found, RetentionPlan.keepingFrom(found, cutOff.toEpochMilli(), liveChain.get()));
  }

  /** Deletes one backup of the writer's generation, or the whole of another generation. */
  public RetentionPlan drop(String name) throws IOException {
    Generation own = session.read();
    if (own.backupIds().contains(name)) {
      if (own.backups().stream().allMatch(backup -> backup.getId().equals(name))) {
        throw ArchiveException.refused(name + " is the last backup. Create another one first");
      }
      return carryOut(own, RetentionPlan.without(own, new TreeSet<>(Set.of(name)), ""));
    }
    if (name.equals(own.name()) || !session.archive().generationNames().contains(name)) {
      throw ArchiveException.refused(
          name
              + " is neither a backup of the cluster's current generation nor an earlier generation");
    }
    if (own.backups().isEmpty()) {
      throw ArchiveException.refused(
          "the cluster's current generation has no backup yet. Create one first");
    }
    return dropGeneration(session.archive().generation(name));
  }

  private RetentionPlan dropGeneration(Generation other) throws IOException {
    RetentionPlan plan = RetentionPlan.without(other, other.backupIds(), "");
    if (!dryRun) {
      String inventory = ObjectNames.inventory(other.name());
      try {
        session.put(
            inventory,
            other.inventory().toBuilder().clearBackups().clearChains().build().toByteArray());
      } catch (ArchiveException _) {
        session.delete(inventory); // the target may be full
      }
      delete(other, plan);
      session.delete(inventory);
    }
    return plan;
  }

  private RetentionPlan carryOut(Generation found, RetentionPlan plan) throws IOException {
    if (!dryRun && !found.objects().isEmpty()) {
      checkMergedSegments(found, plan);
      try {
        session.withdraw(found, plan.backups(), plan.chains());
      } catch (ArchiveException e) {
        if (plan.backups().isEmpty() && plan.objects().isEmpty()) {
          throw e;
        }
        // A full target has no room for a new inventory, and the old one would soon be wrong.
        session.delete(ObjectNames.inventory(found.name()));
      }
      delete(found, plan);
      session.withdraw(found, plan.backups(), plan.chains());
    }
    return plan;
  }

  /** A merged segment is about to become the only copy. If it is damaged, it goes instead. */
  private void checkMergedSegments(Generation found, RetentionPlan plan) throws IOException {
    for (LogChainListing chain : found.chains().values()) {
      for (StoredSegment merged : chain.segments()) {
        SegmentName name = merged.name();
        if (name.first() < name.last()
            && !plan.chains().contains(name.chain())
            && chain.replaced().stream()
                .anyMatch(
                    it -> it.name().first() >= name.first() && it.name().last() <= name.last())) {
          try {
            var _ = session.archive().store().get(name.object());
          } catch (ArchiveException e) {
            if (e.concernsOneObject()
                && LogChainListing.of(chain.replaced()).firstAbsent(name.first()) > name.last()) {
              session.delete(name.object());
            }
            throw e;
          }
        }
      }
    }
  }

  private void delete(Generation found, RetentionPlan plan) throws IOException {
    for (String id : plan.backups()) {
      session.delete(ObjectNames.backups(found.name()) + id);
    }
    progress.begin("deleting", plan.bytes());
    try {
      session
          .archive()
          .work()
          .forEach(
              plan.objects(),
              object -> {
                session.delete(object.name());
                return object.size();
              },
              (_, size) -> progress.advance(size));
    } finally {
      progress.end();
    }
  }
}
