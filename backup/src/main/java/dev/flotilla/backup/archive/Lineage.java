package dev.flotilla.backup.archive;

import static java.util.stream.Collectors.joining;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.Descent;
import dev.flotilla.proto.archive.v1.GenerationExtent;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.TargetRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Which of a target's generations is the living one. Two clusters do not share a clock, so their
 * labels are compared only if both generations are of release 0.3, which recorded nothing else.
 *
 * <p>A generation replaces its ancestors, and whatever else the target had when it began. But it
 * replaces none that was written to afterwards, because that one's cluster has gone on beside it.
 */
public final class Lineage {
  /** A restored log begins at the microseconds since 1970, which no other log reaches. */
  private static final long LEAST_RESTORED_INDEX = 1L << 50;

  private final List<Generation> generations;

  private Lineage(List<Generation> generations) {
    this.generations = generations;
  }

  public static Lineage of(List<Generation> generations) {
    return new Lineage(List.copyOf(generations));
  }

  /** Empty for a generation that release 0.3 has begun. */
  public static Optional<Descent> descent(Generation generation) {
    return generation.inventory().hasDescent()
        ? Optional.of(generation.inventory().getDescent())
        : generation.backups().stream()
            .filter(BackupManifest::hasDescent)
            .map(BackupManifest::getDescent)
            .findFirst();
  }

  /** The generation that this one was restored, recovered or rolled back from, if that is known. */
  public static Optional<String> parent(Generation generation) {
    return descent(generation).flatMap(it -> it.getAncestorsList().stream().findFirst());
  }

  /** The highest label that was written into a generation, restorable or not; 0 = none. */
  public static long lastLabel(Generation generation) {
    long last = generation.inventory().getLastLabel();
    for (BackupManifest backup : generation.backups()) {
      last = Math.max(last, backup.getCut().getMillis());
    }
    for (LogChainListing chain : generation.chains().values()) {
      for (StoredSegment segment : chain.segments()) {
        last = Math.max(last, segment.name().lastCutMillis());
      }
    }
    return last;
  }

  /** The generations, each after those that it replaces. */
  public List<Generation> inOrder() {
    return generations.stream()
        .sorted(
            Comparator.<Generation>comparingLong(
                    later -> generations.stream().filter(it -> replaces(later, it)).count())
                .thenComparingLong(Lineage::lastLabel))
        .toList();
  }

  /**
   * The generation with a backup that replaces all others with one.
   *
   * @throws ArchiveException when there is none, with advice
   */
  public Generation living() throws ArchiveException {
    List<Generation> usable = generations.stream().filter(it -> !it.backups().isEmpty()).toList();
    for (Generation candidate : usable) {
      if (usable.stream().allMatch(it -> isSame(it, candidate) || replaces(candidate, it))) {
        return candidate;
      }
    }
    throw ArchiveException.refused(
        usable.isEmpty()
            ? "no generation has a backup"
            : ("several generations have recent backups, and none has replaced the others: %s."
                    + " Choose one with --generation. To end the doubt, delete the others with"
                    + " `flotilla backup prune TARGET --drop GENERATION`")
                .formatted(usable.stream().map(Lineage::describe).collect(joining(", "))));
  }

  /** What an operator should know when this generation is taken without having been named. */
  public List<String> notices(Generation taken) {
    List<String> notices = new ArrayList<>();
    for (Generation other : generations) {
      if (isSame(other, taken) || descends(taken, other)) {
        continue;
      }
      if (!other.backups().isEmpty()) {
        notices.add(
            ("Generation %s is taken because it began after the last cut of %s, although it is not"
                    + " known to descend from it. Choose with --generation if that is wrong.")
                .formatted(taken.name(), other.name()));
      } else if (follows(other, taken)) {
        notices.add(
            "Generation %s is taken because the later one, %s, has no complete backup."
                .formatted(taken.name(), other.name()));
      }
    }
    return notices;
  }

  /** Names a generation in a list to choose from. */
  static String describe(Generation generation) {
    return "%s of the cluster %s%s"
        .formatted(
            generation.name(),
            generation.cluster(),
            parent(generation).map(parent -> " (descends from " + parent + ")").orElse(""));
  }

  /** Whether a generation is recorded to have begun after another. */
  static boolean follows(Generation later, Generation earlier) {
    return descends(later, earlier) || extentFound(later, earlier).isPresent();
  }

  private static boolean replaces(Generation later, Generation earlier) {
    if (isSame(later, earlier)
        || !later.cluster().equals(earlier.cluster())
        || follows(earlier, later)) {
      return false;
    }
    return extentFound(later, earlier)
        .map(then -> lastLabel(earlier) <= then.getLastLabel())
        .orElseGet(() -> descends(later, earlier) || seemsToFollow(later, earlier));
  }

  private static boolean seemsToFollow(Generation later, Generation earlier) {
    if (later.backups().isEmpty() || earlier.backups().isEmpty()) {
      return false;
    }
    long index = highestIndex(earlier);
    boolean restoredSince = index >= LEAST_RESTORED_INDEX && index > highestIndex(later);
    return !restoredSince
        && later.backups().getFirst().getCut().getMillis() > earlier.newestMillis();
  }

  private static long highestIndex(Generation generation) {
    return generation.backups().getLast().getCut().getPositionsList().stream()
        .mapToLong(CutPosition::getIndex)
        .max()
        .orElse(0);
  }

  private static boolean descends(Generation child, Generation ancestor) {
    return descent(child).filter(it -> it.getAncestorsList().contains(ancestor.name())).isPresent();
  }

  private static Optional<GenerationExtent> extentFound(Generation finder, Generation other) {
    return descent(finder).stream()
        .flatMap(descent -> descent.getFoundList().stream())
        .filter(extent -> extent.getGeneration().equals(other.name()))
        .findFirst();
  }

  private static boolean isSame(Generation one, Generation other) {
    return one.name().equals(other.name());
  }

  /**
   * The record is in {@code meta}, so it goes back with the nodes' folders. Nothing was written
   * after the last lease that it knows had ended, unless by a history that is now lost.
   */
  public static boolean isBeyond(Generation found, BackupRecord record, String lease) {
    TargetRecord target = record.getTargetsMap().get(lease);
    if (target == null) {
      return false;
    }
    long reported =
        Math.max(
            target.getProgress().getRestorableMillis(), target.getProgress().getBackupMillis());
    return lastLabel(found) > Math.max(target.getWriter().getExpiresAtMillis(), reported);
  }
}
