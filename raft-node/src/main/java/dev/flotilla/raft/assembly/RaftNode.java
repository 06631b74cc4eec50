package dev.flotilla.raft.assembly;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeEvents;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.RequestFailedException;
import dev.flotilla.raft.node.NodeRuntime;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Raft node, which hosts replicas of any number of groups with one shared write-ahead log, and
 * owns the threads that run them.
 */
public final class RaftNode implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

  /** The extra time that {@link #shutdown} waits for the node to report its timeout. */
  private static final long DRAIN_GRACE_MILLIS = 500;

  private final NodeOptions options;
  private final NodeThreads threads;
  private final NodeRuntime runtime;
  private final AtomicBoolean closed = new AtomicBoolean();

  private RaftNode(NodeOptions options, NodeThreads threads) {
    this.options = options;
    this.threads = threads;
    this.runtime = threads.runtime;
  }

  /**
   * Recovers and starts the node and its transport.
   *
   * @param fatal called once if the node fails and cannot continue
   * @throws dev.flotilla.raft.log.LogDamagedException when the log may have lost durable data and
   *     no other node can repair it
   */
  public static RaftNode start(
      NodeOptions options, NodeEnvironment env, List<ReplicaSpec> replicas, FatalHandler fatal)
      throws IOException {
    return new RaftNode(options, NodeThreads.start(options, env, replicas, fatal));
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

  /** Returns a future of the leader's node id, which completes once this replica knows it. */
  public CompletableFuture<Integer> leaderOf(int group) {
    return runtime.leaderOf(group);
  }

  /**
   * Opens a replica while the node is running, from its disk or else as a new replica. The caller
   * should pass the spec to {@link #start} on later starts. If the spec declares that the group
   * does not exist yet ({@link ReplicaSpec#isNew}), an open replica that has received nothing from
   * the group bootstraps it. A node that has deleted a replica of the group can only join the
   * group, and never bootstraps it.
   *
   * @return a future that completes once the replica is durable, or with false if the replica is
   *     already open or is being opened or deleted. Continuations run on the node's threads and
   *     must not block
   */
  public CompletableFuture<Boolean> openReplica(ReplicaSpec spec) {
    return runtime.openReplica(spec);
  }

  /**
   * Bootstraps ("founds") a replica of a group that starts with existing data, as in a restore.
   * That initial state, which also lists the voters, must have been completely uploaded to this
   * node; see {@code dev.flotilla.raft.replica.Seeds}. If a crash interrupts this operation,
   * opening the replica completes it.
   *
   * @return false if the node's replica of the group has entries, or is being opened or deleted.
   *     Continuations run on the node's threads and must not block
   */
  public CompletableFuture<Boolean> foundReplica(ReplicaSpec spec) {
    return runtime.foundReplica(spec);
  }

  /** Returns whether no replica of this node has ever been part of a running group. */
  public boolean isEmpty() {
    return runtime.isEmpty();
  }

  /**
   * Closes a replica and deletes its log and state. Call this method only after the replica's
   * removal from the group is committed, or if the whole group is being discarded. After a crash,
   * either the replica is intact or the next start finishes the deletion.
   *
   * @param incarnation the replica's random id from its status, or 0 for whichever replica the node
   *     has, open or not
   * @return false if the node has no such replica, or it is being opened or deleted. Continuations
   *     run on the node's threads and must not block
   */
  public CompletableFuture<Boolean> deleteReplica(int group, long incarnation) {
    return runtime.deleteReplica(group, incarnation);
  }

  /**
   * Copies a replica within the node's data directory, for recovering a group that has lost its
   * majority. The copy consists of a checkpoint and every later entry, committed or not, and
   * replaces the group's previous copy.
   *
   * @param stateOnly whether to omit the entries, for a group that is still serving
   * @return a future that fails with an {@link IllegalArgumentException} if there is no such
   *     replica, or if its log changes during the copy. Continuations run on the node's threads and
   *     must not block
   */
  public CompletableFuture<ReplicaCopy> copyReplica(int group, boolean stateOnly) {
    return runtime.copyReplica(group, stateOnly);
  }

  /**
   * Deletes a replica during the recovery of its group, after saving a last copy that later calls
   * of {@link #copyReplica} do not replace.
   *
   * @param expectedCopy the result of {@link #copyReplica}. Nothing happens if the replica has
   *     changed since
   */
  public CompletableFuture<ReplicaCopy> stopReplica(ReplicaCopy expectedCopy) {
    return runtime.stopReplica(expectedCopy);
  }

  /** Returns the groups that have data on this node, whether or not their replicas are open. */
  public SortedSet<Integer> storedGroups() {
    return runtime.storedGroups();
  }

  /**
   * Sets the gRPC addresses (host:port, by node id) of nodes that joined after this node was
   * configured. {@link NodeOptions#addresses} take precedence.
   */
  public void setRegisteredAddresses(Map<Integer, String> addresses) {
    runtime.setRegisteredAddresses(addresses);
  }

  /** Returns the interface through which network servers pass requests to this node. */
  public NodeHandler handler() {
    return runtime;
  }

  public NodeEvents events() {
    return runtime.events();
  }

  public NodeMetrics metrics() {
    return runtime.metrics();
  }

  /** Returns the scheduler of this node's background work. */
  public NodeBudget budget() {
    return runtime.budget();
  }

  /**
   * Shuts down gracefully: transfers leaderships, finishes requests in flight, and flushes the
   * state machines. Draining takes at most {@code timeoutMillis}.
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

  /** Stops immediately, without draining, and closes all files. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      var _ = threads.stop();
    }
  }
}
