package dev.flotilla.launcher.offline;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.restore.Rebuild;
import dev.flotilla.backup.restore.RestoreRefusedException;
import dev.flotilla.backup.restore.RestoreSource;
import dev.flotilla.backup.restore.RestoredCluster;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.KvBulkLoad;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.engine.ExternalSorter;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.DamagedInputException;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.rdb.RdbSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Builds the initial state of a new cluster's groups from Redis RDB files. Every file is read
 * completely and its checksum verified before any node receives data, so a damaged file changes
 * nothing.
 */
public final class RdbRestoreSource implements RestoreSource {
  private static final int SORT_BUFFER_BYTES = 16 << 20;

  private final List<Path> files;
  private final String description;
  private final long savedMillis;
  private final boolean partial;
  private final ScratchFiles scratch;
  private final Supplier<CopyProgress> progressFactory;
  private final CopyReport report;

  /**
   * Creates a source for the given files.
   *
   * @param partial whether to bootstrap the cluster even if some keys cannot be imported
   * @param problems receives a line for each key that is skipped
   */
  public RdbRestoreSource(
      RdbFiles files,
      boolean partial,
      ScratchFiles scratch,
      Supplier<CopyProgress> progressFactory,
      Consumer<String> problems)
      throws IOException {
    this.files = files.paths();
    this.description = files.description();
    this.savedMillis = Files.getLastModifiedTime(this.files.getFirst()).toMillis();
    this.partial = partial;
    this.scratch = scratch;
    this.progressFactory = progressFactory;
    this.report = new CopyReport("not imported", problems);
  }

  @Override
  public String description() {
    return description;
  }

  @Override
  public String canonicalLocation() {
    return files.stream()
        .map(file -> file.normalize().toString())
        .collect(Collectors.joining(", "));
  }

  /** Returns an empty name, because the data does not come from a Flotilla cluster. */
  @Override
  public String cluster() {
    return "";
  }

  /** Returns the time as of which the data was saved: the first file's modification time. */
  @Override
  public long clusterClockMillis() {
    return savedMillis;
  }

  @Override
  public List<String> etcdKeyspaces() {
    return List.of();
  }

  public CopyReport report() {
    return report;
  }

  /** Reads all files and counts their keys, without storing anything. */
  @Override
  public void verify() throws IOException {
    copy(new CountingTarget(report), savedMillis);
    requireComplete();
  }

  @Override
  public RestoredCluster rebuild(
      ClusterState initialState,
      Rebuild.Options options,
      Workspace workspace,
      ProgressMeter progress)
      throws IOException {
    // Generates the version ids of the collections' B+tree pages.
    RandomGenerator random = new SplittableRandom(options.generation());
    KvSettings limits = KvSettings.of(initialState.settings());
    RestoredCluster built =
        Rebuild.ofKeys(
            load -> {
              copy(
                  new BulkLoadTarget(load, limits, random, scratch, report),
                  options.nowMicros() / 1_000);
              requireComplete();
            },
            this::reportDuplicate,
            initialState,
            options,
            workspace,
            progress);
    try {
      requireComplete();
    } catch (RestoreRefusedException e) {
      built.close();
      throw e;
    }
    return built;
  }

  /**
   * Checks for everything that {@link #rebuild} would reject, such as duplicate keys, without
   * building any group. For this check, all keys are assigned to group 1 and get revision 1.
   */
  public void check(KvSettings limits, Workspace workspace, long nowMillis) throws IOException {
    String directory = workspace.createEmptyDirectory("sorted");
    try (KvBulkLoad load =
        new KvBulkLoad(
            name -> new ExternalSorter(workspace.disk(), directory + "/" + name, SORT_BUFFER_BYTES),
            _ -> 1,
            1)) {
      copy(
          new BulkLoadTarget(load, limits, new SplittableRandom(nowMillis), scratch, report),
          nowMillis);
      load.findDuplicates(1, this::reportDuplicate);
    }
    requireComplete();
  }

  private void reportDuplicate(ByteString name) {
    report.omit("an earlier value of " + SourceKey.describe(name), "the key is duplicated");
  }

  private void copy(KeyTarget target, long nowMillis) throws IOException {
    RdbFileSequence source =
        new RdbFileSequence(files, input -> new RdbSource(input, partial, () -> nowMillis, report));
    try (source) {
      Copier.copy(source, target, progressFactory.get());
    } catch (TransferException e) {
      throw CommandFailure.failed(
          source.currentFile() + ": " + e.getMessage(),
          e.getCause() instanceof DamagedInputException
              ? "No node was changed. Repeat the command with a whole file."
              : e.advice(),
          e);
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the restore was interrupted", e);
    }
  }

  private void requireComplete() throws RestoreRefusedException {
    if (!report.isComplete() && !partial) {
      throw new RestoreRefusedException(
          "%,d of the keys and libraries cannot be imported as they are"
              .formatted(report.failures()),
          "flotilla restore --dry-run names them too. To found the cluster anyway, add --partial.");
    }
  }

  @Override
  public void close() {}
}
