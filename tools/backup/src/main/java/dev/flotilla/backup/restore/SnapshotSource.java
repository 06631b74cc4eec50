package dev.flotilla.backup.restore;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.control.source.EtcdSnapshotFile;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.source.v1.EtcdSnapshotHeader;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link RestoreSource} for a file of {@code etcdctl snapshot save}: one keyspace, no users. */
public final class SnapshotSource implements RestoreSource {
  private final Path file;
  private final EtcdSnapshotHeader header;
  private @Nullable Replay replay;

  public SnapshotSource(Path file) throws IOException {
    this.file = file;
    try (InputStream in = open()) {
      header = EtcdSnapshotFile.readHeader(in);
    } catch (IOException e) {
      throw withFileName(e);
    }
  }

  private InputStream open() throws IOException {
    return new BufferedInputStream(Files.newInputStream(file));
  }

  private IOException withFileName(IOException problem) {
    return new IOException(
        file
            + (problem instanceof EtcdSnapshotFile.InvalidSnapshot
                ? " " + problem.getMessage()
                : " cannot be unpacked: " + problem),
        problem);
  }

  @Override
  public String description() {
    return "the snapshot %s of the keyspace %s of the cluster %s"
        .formatted(Instant.ofEpochMilli(clusterClockMillis()), header.getGroupName(), cluster());
  }

  @Override
  public String canonicalLocation() {
    return file.toAbsolutePath().normalize().toString();
  }

  @Override
  public String cluster() {
    return header.getCluster();
  }

  @Override
  public long clusterClockMillis() {
    return header.getTakenMillis();
  }

  @Override
  public List<String> etcdKeyspaces() {
    return List.of(header.getGroupName());
  }

  @Override
  public void verify() throws IOException {
    try (InputStream in = open()) {
      EtcdSnapshotFile.unpack(in, _ -> OutputStream.nullOutputStream());
    } catch (IOException e) {
      throw withFileName(e);
    }
  }

  @Override
  public RestoredCluster rebuild(
      ClusterState initialState,
      Rebuild.Options options,
      Workspace workspace,
      ProgressMeter progress)
      throws IOException {
    return Rebuild.of(replay(workspace, progress), initialState, options, workspace, progress);
  }

  private List<Replay> replay(Workspace workspace, ProgressMeter progress) throws IOException {
    String directory = workspace.createEmptyDirectory("download");
    progress.begin("reading the snapshot", Files.size(file));
    try (InputStream in = open()) {
      EtcdSnapshotFile.unpack(
          in,
          name ->
              outputStreamFor(
                  workspace.disk().open(directory + "/" + name, Disk.OpenMode.CREATE_NEW),
                  progress));
    } catch (IOException e) {
      throw withFileName(e);
    }
    progress.end();
    // The group id 1 is arbitrary, because a restore matches keyspaces by name.
    Replay keyspace = new Replay(workspace, 1, header.getGroupName(), GroupKind.GROUP_KIND_MVCC);
    replay = keyspace;
    keyspace.install(directory);
    keyspace.requirePosition(header.getCheckpoint().getIndex(), header.getCheckpoint().getTerm());
    keyspace.requireHash(header.getCheckpoint().getStateHash());
    return List.of(keyspace);
  }

  private static OutputStream outputStreamFor(DiskFile destination, ProgressMeter progress) {
    return new OutputStream() {
      private long position;

      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        destination.write(position, ByteBuffer.wrap(bytes, offset, length));
        position += length;
        progress.advance(length);
      }

      @Override
      public void close() throws IOException {
        destination.close();
      }
    };
  }

  @Override
  public void close() {
    if (replay != null) {
      replay.close();
    }
  }
}
