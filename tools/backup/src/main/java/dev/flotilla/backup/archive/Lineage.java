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
 * Determines which {@link Generation} in a target is the current one. Two clusters do not share a
 * clock, so the {@linkplain CutTimes labels} of cuts are compared across generations only if
 * release 0.3, which recorded no ancestry, wrote both.
 *
 * <p>A generation supersedes its ancestors and all other generations that the target held when it
 * began. The exception is a generation that was written to afterwards, because its cluster has kept
 * running in parallel.
 */
public final class Lineage {
  /**
   * A lower bound on the log indexes of a restored cluster. A restored log starts at the time in
   * microseconds since 1970, an index that no other log reaches.
   */
  private static final long MIN_RESTORED_INDEX = 1L << 50;

  private final List<Generation> generations;

  private Lineage(List<Generation> generations) {
    this.generations = generations;
  }

  public static Lineage of(List<Generation> generations) {
    return new Lineage(List.copyOf(generations));
  }

  /** Returns the recorded ancestry, or empty if release 0.3 started the generation. */
  public static Optional<Descent> ancestry(Generation generation) {
    return generation.inventory().hasDescent()
        ? Optional.of(generation.inventory().getDescent())
        : generation.backups().stream()
            .filter(BackupManifest::hasDescent)
            .map(BackupManifest::getDescent)
            .findFirst();
  }

  /** Returns the generation from which this one was restored, recovered or rolled back. */
  public static Optional<String> parent(Generation generation) {
    return ancestry(generation).flatMap(it -> it.getAncestorsList().stream().findFirst());
  }

  /** Returns the highest label written to a generation, restorable or not, or else 0. */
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

  /** Returns the generations, each after the generations that it supersedes. */
  public List<Generation> inOrder() {
    return generations.stream()
        .sorted(
            Comparator.<Generation>comparingLong(
                    later -> generations.stream().filter(it -> supersedes(later, it)).count())
                .thenComparingLong(Lineage::lastLabel))
        .toList();
  }

  /**
   * Returns the generation that supersedes all others, considering only generations with a backup.
   *
   * @throws ArchiveException with advice for the operator, if there is no such generation
   */
  public Generation current() throws ArchiveException {
    List<Generation> usable = generations.stream().filter(it -> !it.backups().isEmpty()).toList();
    for (Generation candidate : usable) {
      if (usable.stream().allMatch(it -> isSame(it, candidate) || supersedes(candidate, it))) {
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

  /** Returns the warnings for the operator when the given generation is selected by default. */
  public List<String> notices(Generation selected) {
    List<String> notices = new ArrayList<>();
    for (Generation other : generations) {
      if (isSame(other, selected) || descends(selected, other)) {
        continue;
      }
      if (!other.backups().isEmpty()) {
        notices.add(
            ("Generation %s is taken because it began after the last cut of %s, although it is not"
                    + " known to descend from it. Choose with --generation if that is wrong.")
                .formatted(selected.name(), other.name()));
      } else if (follows(other, selected)) {
        notices.add(
            "Generation %s is taken because the later one, %s, has no complete backup."
                .formatted(selected.name(), other.name()));
      }
    }
    return notices;
  }

  /** Describes a generation for a message that asks the operator to choose one. */
  static String describe(Generation generation) {
    return "%s of the cluster %s%s"
        .formatted(
            generation.name(),
            generation.cluster(),
            parent(generation).map(parent -> " (descends from " + parent + ")").orElse(""));
  }

  /** Returns whether {@code later} is recorded as having begun after {@code earlier}. */
  static boolean follows(Generation later, Generation earlier) {
    return descends(later, earlier) || extentAtStartOf(later, earlier).isPresent();
  }

  private static boolean supersedes(Generation later, Generation earlier) {
    if (isSame(later, earlier)
        || !later.cluster().equals(earlier.cluster())
        || follows(earlier, later)) {
      return false;
    }
    return extentAtStartOf(later, earlier)
        .map(extent -> lastLabel(earlier) <= extent.getLastLabel())
        .orElseGet(() -> descends(later, earlier) || seemsToFollow(later, earlier));
  }

  /** Infers the order from labels and log indexes, if no ancestry relates the generations. */
  private static boolean seemsToFollow(Generation later, Generation earlier) {
    if (later.backups().isEmpty() || earlier.backups().isEmpty()) {
      return false;
    }
    long index = highestIndex(earlier);
    boolean restoredSince = index >= MIN_RESTORED_INDEX && index > highestIndex(later);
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
    return ancestry(child)
        .filter(it -> it.getAncestorsList().contains(ancestor.name()))
        .isPresent();
  }

  /** Returns how far {@code other} had been written when {@code later} began, if recorded. */
  private static Optional<GenerationExtent> extentAtStartOf(Generation later, Generation other) {
    return ancestry(later).stream()
        .flatMap(descent -> descent.getFoundList().stream())
        .filter(extent -> extent.getGeneration().equals(other.name()))
        .findFirst();
  }

  private static boolean isSame(Generation one, Generation other) {
    return one.name().equals(other.name());
  }

  /**
   * Returns whether the generation has a label later than the cluster knows of, which shows that
   * the nodes' data directories were replaced with older copies. A process writes to a target only
   * while it holds a lease, so a label after the end of the last recorded lease proves that there
   * was a later lease, which the cluster has forgotten.
   *
   * @param record the metadata group's record of each target's lease and progress, which is rolled
   *     back with the data directories
   * @param lease the name of this target's lease, which is its key in the record
   */
  public static boolean isAheadOfRecord(Generation generation, BackupRecord record, String lease) {
    TargetRecord target = record.getTargetsMap().get(lease);
    if (target == null) {
      return false;
    }
    long reported =
        Math.max(
            target.getProgress().getRestorableMillis(), target.getProgress().getBackupMillis());
    return lastLabel(generation) > Math.max(target.getWriter().getExpiresAtMillis(), reported);
  }
}
