package dev.flotilla.raft;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.proto.task.NodeBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node: one log, replicas of any number of groups, and the threads that run them. {@link
 * #builder} uses defaults; {@link #start} takes all dependencies explicitly.
 */
public final class RaftNode implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

  /** Extra time for a drain to report that its timeout has passed. */
  private static final long DRAIN_GRACE_MILLIS = 500;

  private final NodeOptions options;
  private final NodeProvider.Node runtime;
  private final Runnable stop;
  private final AtomicBoolean closed = new AtomicBoolean();

  RaftNode(NodeOptions options, NodeProvider.Running running) {
    this.options = options;
    this.runtime = running.node();
    this.stop = running.stop();
  }

  static NodeProvider provider() {
    return ServiceLoader.load(NodeProvider.class, NodeProvider.class.getClassLoader())
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "the jar lacks META-INF/services/" + NodeProvider.class.getName()));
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
    return new RaftNode(options, provider().start(options, env, replicas, fatal));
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
   * Opens a new replica whose log begins at the group's sealed seed, with the seed's voters; see
   * {@code dev.flotilla.raft.replica.Seeds}. After a crash, opening the replica finishes this.
   *
   * @return false if the node's replica of the group has entries, or is being opened or deleted.
   *     Continuations run on the node's threads and must not block
   */
  public CompletableFuture<Boolean> foundReplica(ReplicaSpec spec) {
    return runtime.foundReplica(spec);
  }

  /** Whether no replica of this node has ever been part of a running group. */
  public boolean isEmpty() {
    return runtime.isEmpty();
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

  /**
   * Copies a replica into the node's folder, for the recovery of a group without a majority: a
   * checkpoint and every later entry, committed or not. It replaces the group's last copy.
   *
   * @param stateOnly whether to leave out the entries, because the group serves
   * @return fails with an {@link IllegalArgumentException} if there is no such replica, or its log
   *     changes meanwhile. Continuations run on the node's threads and must not block
   */
  public CompletableFuture<ReplicaCopy> copyReplica(int group, boolean stateOnly) {
    return runtime.copyReplica(group, stateOnly);
  }

  /**
   * Keeps a copy of a replica for good, and then deletes the replica.
   *
   * @param read from {@link #copyReplica}; nothing happens if the replica has changed since
   */
  public CompletableFuture<ReplicaCopy> stopReplica(ReplicaCopy read) {
    return runtime.stopReplica(read);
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

  /** What background work may take of this node. Its snapshots are charged to it. */
  public NodeBudget budget() {
    return runtime.budget();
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

  /** Stops at once, without draining, and closes all files. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      stop.run();
    }
  }
}
