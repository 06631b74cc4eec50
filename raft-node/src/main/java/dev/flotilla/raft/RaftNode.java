package dev.flotilla.raft;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.node.AgentRunner;
import dev.flotilla.raft.node.FileThread;
import dev.flotilla.raft.node.NodeLoop;
import dev.flotilla.raft.node.NodeRuntime;
import dev.flotilla.raft.recovery.NodeRecovery;
import dev.flotilla.raft.replica.StorageFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node: one log, replicas of any number of groups, and the threads that run them. {@link
 * #builder} uses defaults; {@link #start} takes all dependencies explicitly.
 */
public final class RaftNode implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

  /** Time for each thread to finish its pass when the node stops. */
  private static final long JOIN_MILLIS = 5_000;

  /** Extra time for a drain to report that its timeout has passed. */
  private static final long DRAIN_GRACE_MILLIS = 500;

  private final NodeOptions options;
  private final NodeEnvironment env;
  private final NodeRuntime runtime;
  private final FileThread files;
  private final AgentRunner loop;
  private final AgentRunner applier;
  private final AgentRunner snapshots;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Deque<AutoCloseable> resources = new ArrayDeque<>();

  private RaftNode(
      NodeOptions options,
      NodeEnvironment env,
      NodeRuntime runtime,
      FileThread files,
      FatalHandler fatal) {
    this.options = options;
    this.env = env;
    this.runtime = runtime;
    this.files = files;
    String name = options.name();
    this.loop = thread(name + "-loop", runtime.loop()::pass, fatal);
    this.applier = thread(name + "-applier", runtime.applier()::pass, fatal);
    this.snapshots = thread(name + "-snapshot", runtime.snapshots()::pass, fatal);
    runtime.loop().onEvents(loop::wake);
    runtime.applier().onWork(applier::wake);
    runtime.snapshots().onWork(snapshots::wake);
  }

  /**
   * Builds a node on a real disk and network.
   *
   * @param addresses host:port of every node of the cluster, this one included, by node id
   * @param directory this node's own folder; created when missing
   */
  public static RaftNodeBuilder builder(int node, Map<Integer, String> addresses, Path directory) {
    return new RaftNodeBuilder(node, addresses, directory);
  }

  /**
   * Recovers and starts the node and its transport.
   *
   * @throws dev.flotilla.raft.log.LogDamagedException when the log may have lost durable data and
   *     no other node can repair it
   */
  public static RaftNode start(
      NodeOptions options, NodeEnvironment env, List<ReplicaSpec> replicas, FatalHandler fatal)
      throws IOException {
    AtomicBoolean reported = new AtomicBoolean();
    FatalHandler once =
        (exitCode, reason, cause) -> {
          if (reported.compareAndSet(false, true)) {
            fatal.fatal(exitCode, reason, cause);
          }
        };
    String filesName = options.name() + "-files";
    FileThread files = new FileThread(filesName, e -> failed(once, filesName, e));
    RaftNode node;
    try {
      NodeRuntime runtime = NodeRecovery.recover(options, env, replicas, once, files);
      node = new RaftNode(options, env, runtime, files, once);
    } catch (IOException | RuntimeException e) {
      files.close();
      throw e;
    }
    node.loop.start();
    node.applier.start();
    node.snapshots.start();
    env.transport().start(node.runtime.receiver());
    return node;
  }

  /**
   * Proposes a command. On the leader, the future completes with the state machine's result once
   * the command is durable on a majority and applied here.
   *
   * @return fails with {@link RequestFailedException}, which says whether the command may have been
   *     applied; on a node that is not the leader it names the leader
   */
  public CompletableFuture<byte[]> propose(int group, byte[] command) {
    return request(
        group, Request.newBuilder().setCommand(UnsafeByteOperations.unsafeWrap(command)));
  }

  /**
   * Runs a linearizable query on the leader: the result reflects every command acknowledged before
   * the call.
   */
  public CompletableFuture<byte[]> query(int group, byte[] query) {
    return request(group, Request.newBuilder().setQuery(UnsafeByteOperations.unsafeWrap(query)));
  }

  private CompletableFuture<byte[]> request(int group, Request.Builder request) {
    CompletableFuture<byte[]> result = new CompletableFuture<>();
    ClientChannel channel =
        new ClientChannel() {
          @Override
          public void reply(Reply reply) {
            // The caller's continuations may be slow, so they must not run on the node's threads.
            result.completeAsync(() -> resultOf(reply));
          }

          @Override
          public void flush() {}
        };
    runtime.submit(channel, RequestBatch.newBuilder().addRequests(request.setGroup(group)).build());
    return result;
  }

  private static byte[] resultOf(Reply reply) {
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      throw new RequestFailedException(reply);
    }
    return reply.getResult().toByteArray();
  }

  /** Completes once this node's replica knows the group's leader. */
  public CompletableFuture<Integer> leaderOf(int group) {
    return runtime.leaderOf(group);
  }

  /**
   * Opens a replica while the node runs: the one on its disk, or else a new one. Pass it to {@link
   * #start} from then on. An open replica that has heard nothing of its group founds it, if the
   * group is declared new. A node that has deleted a replica of the group only ever joins it.
   *
   * @return completes when the replica is durable; with false if it is open already, or is being
   *     opened or deleted. Continuations run on the node's threads and must not block
   */
  public CompletableFuture<Boolean> openReplica(ReplicaSpec spec) {
    return runtime.openReplica(spec);
  }

  /**
   * Closes a replica and deletes its log and state. Call it only when the replica's removal from
   * the group is committed, or the whole group is given up. A crash leaves the whole replica, or
   * the next start finishes the deletion.
   *
   * @param incarnation of the replica, from its status; 0 for whichever the node has, open or not
   * @return false if the node has no such replica, or it is being opened or deleted. Continuations
   *     run on the node's threads and must not block
   */
  public CompletableFuture<Boolean> deleteReplica(int group, long incarnation) {
    return runtime.deleteReplica(group, incarnation);
  }

  /** The groups with data on this node, whether their replicas are open or not. */
  public SortedSet<Integer> storedGroups() {
    return runtime.storedGroups();
  }

  /**
   * Sets the gRPC addresses (host:port, by node id) of nodes that came after this one was
   * configured. {@link NodeOptions#addresses} take precedence.
   */
  public void setRegisteredAddresses(Map<Integer, String> addresses) {
    runtime.setRegisteredAddresses(addresses);
  }

  /** For servers in front of the node. */
  public NodeHandler handler() {
    return runtime;
  }

  /** Completes when {@link NodeHandler#bootstrap} has founded the groups. No restart is needed. */
  public CompletableFuture<Void> bootstrapRequested() {
    return runtime.bootstrapRequested();
  }

  public NodeEvents events() {
    return runtime.events();
  }

  public NodeMetrics metrics() {
    return runtime.metrics();
  }

  /**
   * Stops in order: transfers leaderships, finishes requests in flight, flushes the state machines.
   * The drain takes at most {@code timeoutMillis}.
   */
  public void shutdown(long timeoutMillis) {
    if (!closed.get()) {
      drain(timeoutMillis);
    }
    close();
  }

  private void drain(long timeoutMillis) {
    try {
      runtime.drain(timeoutMillis).get(timeoutMillis + DRAIN_GRACE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      log.warn("{}: stopping without draining: {}", options.name(), String.valueOf(e.getCause()));
    } catch (TimeoutException e) {
      log.warn("{}: stopping, the loop did not drain within {} ms", options.name(), timeoutMillis);
    }
  }

  /** Takes ownership of resources, to be closed after the node, the last opened first. */
  void owns(Deque<AutoCloseable> opened) {
    resources = opened;
  }

  static void closeAll(Deque<AutoCloseable> resources) {
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        log.warn("closing", e);
      }
    }
  }

  /** Stops at once, without draining, and closes all files. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true) && stop()) {
      closeAll(resources);
    }
  }

  /**
   * Returns whether all threads have ended. While one may still use the files, the directory stays
   * locked too.
   */
  private boolean stop() {
    loop.stop();
    applier.stop();
    snapshots.stop();
    boolean ended = loop.join(JOIN_MILLIS);
    ended &= applier.join(JOIN_MILLIS);
    ended &= snapshots.join(JOIN_MILLIS);
    env.transport().close();
    if (!ended) {
      // A thread stuck in a system call may still use the files; they stay open until the process
      // ends.
      log.error("{}: a thread did not stop, its files stay open", options.name());
      return false;
    }
    runtime.close();
    files.close();
    return true;
  }

  private static AgentRunner thread(String name, LongSupplier pass, FatalHandler fatal) {
    return new AgentRunner(name, pass, e -> failed(fatal, name, e));
  }

  private static void failed(FatalHandler fatal, String thread, Throwable cause) {
    log.error("{} failed", thread, cause);
    boolean storage =
        cause instanceof StorageFailure
            || cause instanceof StateStorageException
            || cause instanceof UncheckedIOException;
    int exitCode = storage ? NodeLoop.STORAGE_FAILURE : NodeLoop.INTERNAL_ERROR;
    fatal.fatal(exitCode, "thread " + thread + " failed: " + cause, cause);
  }
}
