package dev.flotilla.backup.seed;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import io.grpc.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Sends seeds (the initial states of restored groups) to their voters, and bootstraps the groups
 * from them. {@link #stage} is slow and changes no replica, so call it for all seeds before the
 * first {@link #bootstrap}. All methods block, and are safe to retry.
 *
 * @param nodes the nodes by id, including the voters of all seeds
 */
public record SeedDistributor(Map<Integer, SeedNode> nodes) {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int CHUNKS_IN_FLIGHT = 4;

  private record Call<T>(SeedNode node, CompletableFuture<T> response) {
    T await() throws SeedNodeException {
      try {
        return response.join();
      } catch (CompletionException e) {
        Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
        Status status = Status.fromThrowable(cause);
        String detail = Objects.requireNonNullElse(status.getDescription(), cause.toString());
        boolean unresponsive =
            status.getCode() == Status.Code.UNAVAILABLE
                || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
        throw new SeedNodeException(
            node.name() + (unresponsive ? " does not answer: " : " refuses: ") + detail, cause);
      }
    }
  }

  public NodeStatus status(int node) throws SeedNodeException {
    return new Call<>(node(node), node(node).status()).await();
  }

  public SeedList list(int node) throws SeedNodeException {
    return new Call<>(node(node), node(node).list()).await();
  }

  /**
   * Sends a seed to all its voters concurrently, and returns when they have stored it durably.
   *
   * @param progress advanced by {@link SeedFiles#bytes}
   */
  public void stage(SeedFiles files, ProgressMeter progress) throws IOException {
    Seed seed = files.seed();
    await(callVoters(seed, node -> node.beginUpload(seed)));
    Deque<List<Call<?>>> inFlight = new ArrayDeque<>();
    for (int i = 0; i < seed.getFilesCount(); i++) {
      SnapshotFile file = seed.getFiles(i);
      try (DiskFile input =
          files.disk().open(files.directory() + "/" + file.getName(), Disk.OpenMode.READ)) {
        for (long offset = 0; offset < file.getSizeBytes(); offset += CHUNK_BYTES) {
          byte[] data = new byte[(int) Math.min(CHUNK_BYTES, file.getSizeBytes() - offset)];
          input.read(offset, ByteBuffer.wrap(data));
          SeedChunk chunk =
              SeedChunk.newBuilder()
                  .setSeed(idOf(seed))
                  .setFile(i)
                  .setOffset(offset)
                  .setData(UnsafeByteOperations.unsafeWrap(data))
                  .build();
          if (inFlight.size() == CHUNKS_IN_FLIGHT) {
            await(inFlight.remove());
          }
          inFlight.add(callVoters(seed, node -> node.write(chunk)));
          progress.advance(data.length);
        }
      }
    }
    for (List<Call<?>> calls : inFlight) {
      await(calls);
    }
    await(callVoters(seed, node -> node.completeUpload(idOf(seed))));
  }

  /** Starts each voter's replica from the seed. A leader is elected once all have started. */
  public void bootstrap(Seed seed) throws SeedNodeException {
    await(callVoters(seed, node -> node.bootstrap(idOf(seed))));
  }

  /** Deletes the seed on its voters, after the group has elected a leader or to abort. */
  public void discard(Seed seed) throws SeedNodeException {
    await(callVoters(seed, node -> node.discard(idOf(seed))));
  }

  private static SeedId idOf(Seed seed) {
    return SeedId.newBuilder().setGroup(seed.getGroup()).setIndex(seed.getIndex()).build();
  }

  private SeedNode node(int id) {
    return Objects.requireNonNull(nodes.get(id), () -> "no connection to node " + id);
  }

  private List<Call<?>> callVoters(Seed seed, Function<SeedNode, CompletableFuture<?>> call) {
    List<Call<?>> calls = new ArrayList<>();
    for (int voter : seed.getVotersList()) {
      calls.add(new Call<>(node(voter), call.apply(node(voter))));
    }
    return calls;
  }

  private static void await(List<Call<?>> calls) throws SeedNodeException {
    for (Call<?> call : calls) {
      call.await();
    }
  }
}
