package dev.flotilla.raft.assembly;

import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.NodeProvider;
import dev.flotilla.raft.RaftNode;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.SavedStateMachine;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.raft.env.SystemStreams;
import dev.flotilla.raft.recovery.NodeRecovery;
import dev.flotilla.raft.transport.GrpcTransport;
import dev.flotilla.raft.transport.NodeServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires up and starts a Raft node; the only implementation of {@link NodeProvider}. {@link #start}
 * uses the caller's disk and transport, whereas {@link #serve} opens a data directory and starts a
 * gRPC server.
 */
public final class NodeAssembly implements NodeProvider {
  private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

  @Override
  public Running start(
      NodeOptions options, NodeEnvironment env, List<ReplicaSpec> replicas, FatalHandler fatal)
      throws IOException {
    NodeThreads threads = NodeThreads.start(options, env, replicas, fatal);
    return new Running(threads.runtime, threads::stop);
  }

  @Override
  public Running serve(
      NodeOptions options,
      Path directory,
      List<SimpleGroup> groups,
      boolean bootstrap,
      FatalHandler fatal)
      throws IOException {
    String clusterId = options.clusterId();
    Deque<AutoCloseable> resources = new ArrayDeque<>();
    NodeThreads threads = null;
    try {
      resources.push(DirectoryLock.acquire(directory));
      NioDisk disk = new NioDisk(directory);
      RandomStreams random = new SystemStreams();
      long incarnation =
          NodeIdentityFile.openOrCreate(
                  disk,
                  clusterId,
                  options.node(),
                  random.stream("identity"),
                  NodeRecovery.DATA_DIRECTORIES)
              .identity()
              .incarnation();
      Network network = new Network(1);
      resources.push(network);
      GrpcTransport transport = new GrpcTransport(options.node(), incarnation, clusterId, network);
      Membership initialMembers = Membership.ofVoters(options.addresses().keySet());
      threads =
          NodeThreads.start(
              options,
              new NodeEnvironment(new SystemClock(), disk, transport, random),
              groups.stream().map(group -> spec(group, initialMembers, bootstrap, disk)).toList(),
              fatal);
      resources.push(
          NodeServer.start(
              NodeAddress.parse(options.addressOf(options.node(), "")),
              // The topology that clients receive, to which the server adds the groups' members.
              () -> ClusterLayout.newBuilder().setClusterId(clusterId).build(),
              transport,
              threads.runtime,
              network,
              // Callers on other machines may not transfer leadership or change members.
              false));
      NodeThreads started = threads;
      return new Running(started.runtime, () -> stop(started, resources));
    } catch (IOException | RuntimeException e) {
      stop(threads, resources);
      throw e;
    }
  }

  /** Describes a replica whose state {@link SavedStateMachine} saves as one file. */
  private static ReplicaSpec spec(
      SimpleGroup group, Membership initialMembers, boolean bootstrap, NioDisk disk) {
    return new ReplicaSpec(
        group.id(),
        "g" + group.id(),
        initialMembers,
        bootstrap,
        ReplicaSpec.DEFAULT_MAX_COMMAND_BYTES,
        stateDirectory -> new SavedStateMachine(disk, stateDirectory, group.stateMachine().get()));
  }

  /**
   * Stops the threads and closes the resources. If a thread does not stop, the directory stays
   * locked, because the thread may still use the files.
   */
  private static void stop(@Nullable NodeThreads threads, Deque<AutoCloseable> resources) {
    if (threads != null && !threads.stop()) {
      return;
    }
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        log.warn("closing", e);
      }
    }
  }
}
