package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.archive.v1.GroupEntries;
import dev.flotilla.proto.archive.v1.ObjectReference;
import dev.flotilla.proto.raft.v1.Entry;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Takes one backup into the current generation. A backup consists of a checkpoint of each group, a
 * later cut, the log between the two, and a manifest. The nodes must retain that log until it is
 * copied, so it is copied first; copying the checkpoints may then take hours.
 */
public final class BackupJob {
  /** The preferred object size. Bounds memory use, and is the unit of incremental uploads. */
  public static final int OBJECT_BYTES = 8 << 20;

  public static final int PAGE_BYTES = 1 << 20;

  private static final int MAX_ATTEMPTS = 3;
  private static final int MAX_CUTS = 10;
  private static final int MAX_EMPTY_PAGES = 100;

  /** Coordinates a backup with continuous log archiving, if that is running. */
  public interface LogArchive {
    /** Makes the nodes retain their logs until {@link #releaseLogs}. Precedes the checkpoints. */
    void retainLogs() throws IOException;

    Cut cut() throws SourceException;

    void releaseLogs() throws IOException;

    /** Records in the manifest which chain continues this backup, if any. */
    void attach(BackupManifest.Builder manifest);

    /** Called when the backup is complete. */
    void onCompleted(BackupManifest manifest) throws IOException;
  }

  /**
   * The result of a backup.
   *
   * @param bytes the size of all objects that the backup references
   * @param sentBytes the size of the objects that had to be uploaded
   */
  public record Result(BackupManifest manifest, long bytes, long sentBytes) {}

  private final WriterSession session;

  private final LogArchive logArchive;
  private final ProgressMeter progress;
  private final boolean verifyReusedObjects;

  /** Whether the attempt is copying checkpoints, each of which is available from only one node. */
  private boolean copyingCheckpoints;

  public BackupJob(
      WriterSession session,
      LogArchive logArchive,
      ProgressMeter progress,
      boolean verifyReusedObjects) {
    this.session = session;
    this.logArchive = logArchive;
    this.progress = progress;
    this.verifyReusedObjects = verifyReusedObjects;
  }

  /** Creates a job for a standalone backup, as taken by {@code backup create}. */
  public BackupJob(WriterSession session, ProgressMeter progress, boolean verifyReusedObjects) {
    this(session, new NoLogArchive(session), progress, verifyReusedObjects);
  }

  /** Starts over if a node dies, restarts, compacts its log or loses a group meanwhile. */
  public Result run() throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return attempt();
      } catch (SourceException e) {
        boolean isTransient =
            switch (e.reason()) {
              case CHECKPOINT_LOST, COMPACTED, NO_SUCH_GROUP -> true;
              case UNAVAILABLE -> copyingCheckpoints;
              case REFUSED, LEASE_TAKEN, LEASE_LOST -> false;
            };
        if (!isTransient || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      } finally {
        progress.end();
      }
    }
  }

  private Result attempt() throws IOException {
    copyingCheckpoints = false;
    Generation generation = session.read();
    session.completeInventory(generation);
    ObjectUpload upload = new ObjectUpload(session, generation, verifyReusedObjects);
    StartMarkers markers = new StartMarkers(session, generation);
    SortedMap<Integer, SourceCheckpoint> checkpoints =
        Collections.synchronizedSortedMap(new TreeMap<>());
    try {
      BackupManifest.Builder manifest;
      try {
        manifest = capture(generation, checkpoints, upload);
        // The start marker keeps pruning from deleting the files of an interrupted backup.
        markers.start(manifest.getId());
        copyingCheckpoints = true;
        copyFiles(manifest, checkpoints, upload);
        copyingCheckpoints = false;
      } catch (ArchiveException e) {
        // Uploaded objects are kept for the retry, unless they leave no space for the log archive.
        if (e.isFull()) {
          DiskFiles.cleanUpAfterFailure(e, upload::undo);
          DiskFiles.cleanUpAfterFailure(e, markers::clear);
        }
        throw e;
      }
      Result result = commit(manifest.build(), upload);
      markers.clear();
      return result;
    } finally {
      checkpoints.values().forEach(SourceCheckpoint::close);
    }
  }

  private Result commit(BackupManifest manifest, ObjectUpload upload) throws IOException {
    String name = ObjectNames.backups(session.generation()) + manifest.getId();
    long sent = upload.sentBytes() + session.put(name, manifest.toByteArray());
    session.recordBackup(manifest);
    logArchive.onCompleted(manifest);
    return new Result(manifest, ManifestObjects.bytes(manifest), sent);
  }

  /** Takes the checkpoints and the cut, and copies the log between them. */
  private BackupManifest.Builder capture(
      Generation generation, Map<Integer, SourceCheckpoint> checkpoints, ObjectUpload upload)
      throws IOException {
    progress.begin("taking checkpoints", 0);
    logArchive.retainLogs();
    Cut cut = checkpointsAndCut(generation, checkpoints);
    ArchivedCut archived = session.toArchivedCut(cut);
    BackupManifest.Builder manifest =
        BackupManifest.newBuilder()
            .setId(unusedId(generation, cut.getLabelMillis()))
            .setCluster(session.cluster())
            .setLevel(session.refreshLevel())
            .setDescent(session.ancestry())
            .setCut(archived);
    progress.begin("copying the log", 0);
    for (CutGroup group : cut.getGroupsList()) {
      OpenedCheckpoint checkpoint =
          Objects.requireNonNull(checkpoints.get(group.getGroup())).description();
      manifest
          .addGroupsBuilder()
          .setGroup(group.getGroup())
          .setName(group.getName())
          .setKind(group.getKind())
          .setNode(checkpoint.getNode())
          .setIndex(checkpoint.getIndex())
          .setTerm(checkpoint.getTerm())
          .setStateHash(checkpoint.getStateHash())
          .addAllLog(copyLog(group, checkpoint.getIndex(), upload));
    }
    logArchive.attach(manifest);
    logArchive.releaseLogs();
    return manifest;
  }

  /**
   * Checkpoints every group, and returns a cut taken afterwards. An initial cut identifies the
   * groups, and fails early if a group has no leader.
   */
  private Cut checkpointsAndCut(Generation generation, Map<Integer, SourceCheckpoint> checkpoints)
      throws IOException {
    for (int cuts = 0; cuts < MAX_CUTS; cuts++) {
      Cut cut = logArchive.cut();
      List<Integer> withoutCheckpoint =
          cut.getGroupsList().stream()
              .map(CutGroup::getGroup)
              .filter(group -> !checkpoints.containsKey(group))
              .toList();
      if (withoutCheckpoint.isEmpty()) {
        return cut;
      }
      session
          .archive()
          .executor()
          .forEach(
              withoutCheckpoint,
              group -> {
                checkpoints.put(
                    group, session.source().checkpoint(group, lastNode(generation, group)));
                return group;
              },
              (_, _) -> {});
    }
    throw new SourceException(
        SourceException.Reason.UNAVAILABLE, "New groups appear faster than a backup can follow.");
  }

  /** Returns the node of the group's previous checkpoint, whose files may be reusable, or 0. */
  private static int lastNode(Generation generation, int group) {
    return generation.backups().reversed().stream()
        .flatMap(backup -> backup.getGroupsList().stream())
        .filter(earlier -> earlier.getGroup() == group)
        .mapToInt(GroupBackup::getNode)
        .findFirst()
        .orElse(0);
  }

  /**
   * Returns an unused backup id. Two cuts may have the same timestamp, because the replicated clock
   * stalls instead of going back after a node's clock was ahead.
   */
  private static String unusedId(Generation generation, long cutMillis) {
    Set<String> taken = generation.backupIds();
    long millis = cutMillis;
    while (taken.contains(ObjectNames.backupId(millis))) {
      millis++;
    }
    return ObjectNames.backupId(millis);
  }

  private List<ObjectReference> copyLog(CutGroup group, long afterIndex, ObjectUpload upload)
      throws IOException {
    List<ObjectReference> objects = new ArrayList<>();
    GroupEntries.Builder entries = GroupEntries.newBuilder().setGroup(group.getGroup());
    long bytes = 0;
    int emptyPages = 0;
    for (long index = afterIndex; index < group.getIndex(); ) {
      LogPage page = session.source().readLog(group.getGroup(), index + 1, PAGE_BYTES);
      if (page.getEntriesCount() == 0 && ++emptyPages > MAX_EMPTY_PAGES) {
        throw new SourceException(
            SourceException.Reason.UNAVAILABLE,
            "No replica of " + group.getName() + " that answers has the log up to the cut.");
      }
      for (Entry entry : page.getEntriesList()) {
        if (index < group.getIndex()) {
          entries.addEntries(entry);
          index = entry.getIndex();
          bytes += entry.getSerializedSize();
          progress.advance(entry.getSerializedSize());
        }
      }
      if (bytes >= OBJECT_BYTES || index == group.getIndex()) {
        objects.add(upload.store(entries.build().toByteArray()));
        entries.clearEntries();
        bytes = 0;
      }
    }
    return objects;
  }

  private void copyFiles(
      BackupManifest.Builder manifest,
      Map<Integer, SourceCheckpoint> checkpoints,
      ObjectUpload upload)
      throws IOException {
    record Item(
        int partIndex,
        GroupBackup.Builder group,
        SourceCheckpoint checkpoint,
        SourceCheckpoint.Part part) {}
    List<Item> items = new ArrayList<>();
    for (GroupBackup.Builder group : manifest.getGroupsBuilderList()) {
      SourceCheckpoint checkpoint = Objects.requireNonNull(checkpoints.get(group.getGroup()));
      int partIndex = 0;
      for (SourceCheckpoint.Part part : checkpoint.parts(OBJECT_BYTES)) {
        items.add(new Item(partIndex++, group, checkpoint, part));
      }
    }
    // Interleave the groups, because a connection to one distant node has limited throughput.
    items.sort(Comparator.comparingInt(Item::partIndex));
    progress.begin(
        "copying checkpoints", items.stream().mapToLong(item -> item.part().length()).sum());
    session
        .archive()
        .executor()
        .forEach(
            items,
            item -> upload.store(item.checkpoint(), item.part()),
            (item, object) -> {
              if (item.part().offset() == 0) {
                item.group().addFilesBuilder().setName(item.part().file());
              }
              item.group().getFilesBuilderList().getLast().addParts(object);
              progress.advance(object.getSize());
            });
  }
}
