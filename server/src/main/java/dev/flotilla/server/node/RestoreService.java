package dev.flotilla.server.node;

import dev.flotilla.proto.restore.v1.ListSeedsRequest;
import dev.flotilla.proto.restore.v1.RestoreGrpc;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import dev.flotilla.proto.restore.v1.SeedReply;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.assembly.RaftNode;
import dev.flotilla.raft.env.NodeLevel;
import dev.flotilla.raft.replica.Seeds;
import dev.flotilla.raft.transport.NodeServer;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC service through which a restore uploads {@link Seeds} and bootstraps replicas from them
 * ({@code Found} on the wire). A node with data accepts only seeds of its own generation. Calls run
 * one at a time on a dedicated thread.
 */
final class RestoreService extends RestoreGrpc.RestoreImplBase implements AutoCloseable {
  private static final int MAX_WAITING_CALLS = 16;
  private static final long BOOTSTRAP_TIMEOUT_SECONDS = 60;

  private interface Step {
    void run() throws IOException, ExecutionException, InterruptedException, TimeoutException;
  }

  private final Seeds seeds;
  private final RaftNode node;

  private final NodeLevel storedVersions;

  /** Returns the configuration of the replica that is bootstrapped from a seed. */
  private final Function<Seed, ReplicaSpec> specs;

  private final ThreadPoolExecutor executor;

  RestoreService(
      Seeds seeds, RaftNode node, NodeLevel storedVersions, Function<Seed, ReplicaSpec> specs) {
    this.seeds = seeds;
    this.node = node;
    this.storedVersions = storedVersions;
    this.specs = specs;
    executor =
        new ThreadPoolExecutor(
            1,
            1,
            10,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING_CALLS),
            Thread.ofPlatform().daemon().name("restore").factory());
    executor.allowCoreThreadTimeOut(true);
  }

  @Override
  public void begin(Seed seed, StreamObserver<SeedReply> reply) {
    run(() -> seeds.begin(seed), reply);
  }

  @Override
  public void write(SeedChunk chunk, StreamObserver<SeedReply> reply) {
    run(() -> seeds.write(chunk), reply);
  }

  @Override
  public void seal(SeedId id, StreamObserver<SeedReply> reply) {
    run(() -> seeds.seal(id), reply);
  }

  @Override
  public void discard(SeedId id, StreamObserver<SeedReply> reply) {
    run(() -> seeds.discard(id), reply);
  }

  @Override
  public void listSeeds(ListSeedsRequest request, StreamObserver<SeedList> reply) {
    respondAsync(seeds::list, reply);
  }

  @Override
  public void found(SeedId id, StreamObserver<SeedReply> reply) {
    String caller = NodeServer.caller();
    run(() -> found(id, caller), reply);
  }

  private void found(SeedId id, String caller)
      throws IOException, ExecutionException, InterruptedException, TimeoutException {
    SeedList stored = seeds.list();
    if (stored.getFoundedList().stream().anyMatch(seed -> Seeds.matches(seed, id))) {
      return;
    }
    Seed seed =
        stored.getSealedList().stream()
            .filter(sealed -> Seeds.matches(sealed, id))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("the node does not have this state"));
    // A node without data adopts the seed's generation. With 0, the node keeps its own.
    if (seed.getGeneration() != 0 && !storedVersions.joinGeneration(seed.getGeneration())) {
      throw new IllegalArgumentException("the node has data of another cluster");
    }
    if (!node.foundReplica(specs.apply(seed)).get(BOOTSTRAP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalArgumentException(
          "the node has data of " + seed.getName() + ", or is opening or deleting its replica");
    }
    node.handler()
        .audit(caller, "found %s on %s".formatted(seed.getName(), seed.getSource()), "done");
  }

  private void run(Step step, StreamObserver<SeedReply> reply) {
    respondAsync(
        () -> {
          step.run();
          return SeedReply.getDefaultInstance();
        },
        reply);
  }

  private <T> void respondAsync(Callable<T> work, StreamObserver<T> reply) {
    // Once a cancel handler is set, gRPC drops a reply to a cancelled call instead of throwing.
    ((ServerCallStreamObserver<T>) reply).setOnCancelHandler(() -> {});
    try {
      executor.execute(() -> {
        try {
          reply.onNext(work.call());
          reply.onCompleted();
        } catch (Exception e) {
          reply.onError(statusOf(e instanceof ExecutionException ? e.getCause() : e));
        }
      });
    } catch (RejectedExecutionException e) {
      reply.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription("the node is stopping, or receives too many states at once")
              .asRuntimeException());
    }
  }

  private static RuntimeException statusOf(@Nullable Throwable failure) {
    return (failure instanceof IllegalArgumentException
            ? Status.FAILED_PRECONDITION.withDescription(failure.getMessage())
            : Status.INTERNAL.withDescription(String.valueOf(failure)))
        .asRuntimeException();
  }

  /**
   * Waits for the running call, which must not write to the data directory after the stopping node
   * has unlocked it. The thread is never interrupted, because that would close its file channels.
   */
  @Override
  public void close() {
    executor.shutdown();
    executor.getQueue().clear();
    try {
      var _ = executor.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
