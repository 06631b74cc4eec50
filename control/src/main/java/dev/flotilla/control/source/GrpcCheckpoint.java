package dev.flotilla.control.source;

import com.google.protobuf.ByteString;
import dev.flotilla.control.source.SourceNodes.ReadKind;
import dev.flotilla.proto.source.v1.BackupSourceGrpc.BackupSourceBlockingStub;
import dev.flotilla.proto.source.v1.CheckpointId;
import dev.flotilla.proto.source.v1.FileRange;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import java.io.InputStream;
import java.time.Duration;
import java.util.function.Function;

/**
 * A checkpoint on a remote node, read over gRPC in parts for a backup. Periodic keep-alive calls
 * pin the checkpoint on the node until this object is closed.
 */
final class GrpcCheckpoint implements SourceCheckpoint {
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration NOTIFY_TIMEOUT = Duration.ofSeconds(3);
  private static final int READ_BYTES = 1 << 20;

  private final SourceNodes nodes;
  private final String address;
  private final OpenedCheckpoint description;
  private final Duration retryTimeout;
  private final Renewal keepAlive;

  GrpcCheckpoint(
      SourceNodes nodes, String address, OpenedCheckpoint description, Duration retryTimeout) {
    this.nodes = nodes;
    this.address = address;
    this.description = description;
    this.retryTimeout = retryTimeout;
    this.keepAlive =
        new Renewal(KEEP_ALIVE_INTERVAL, () -> notifyNode(node -> node.keepCheckpoint(id())));
  }

  private CheckpointId id() {
    return CheckpointId.newBuilder().setId(description.getId()).build();
  }

  private void notifyNode(Function<BackupSourceBlockingStub, CheckpointId> rpc)
      throws SourceException {
    SourceRetries.run(
        purpose(), Duration.ZERO, _ -> rpc.apply(nodes.stub(address, NOTIFY_TIMEOUT)));
  }

  /** Runs an RPC with retries, within the limit on concurrent checkpoint reads from the node. */
  private <T> T call(Function<BackupSourceBlockingStub, T> call) throws SourceException {
    return SourceRetries.run(
        purpose(), retryTimeout, _ -> nodes.read(address, ReadKind.CHECKPOINT, READ_TIMEOUT, call));
  }

  private String purpose() {
    return "read the checkpoint of group " + description.getGroup() + " at " + address;
  }

  @Override
  public OpenedCheckpoint description() {
    return description;
  }

  @Override
  public ByteString sha256(Part part) throws SourceException {
    return call(node -> node.digestCheckpoint(range(part, 0, part.length()))).getSha256();
  }

  private FileRange range(Part part, int from, int length) {
    return FileRange.newBuilder()
        .setCheckpoint(description.getId())
        .setName(part.file())
        .setOffset(part.offset() + from)
        .setLength(length)
        .build();
  }

  @Override
  public InputStream read(Part part) {
    return new ReadAheadStream(
        part.length(),
        READ_BYTES,
        ReadKind.CHECKPOINT.maxConcurrentReads,
        (from, length) -> call(node -> node.readCheckpoint(range(part, from, length))).getData());
  }

  @Override
  public void close() {
    keepAlive.closeAndRun(() -> notifyNode(node -> node.closeCheckpoint(id())));
  }
}
