package dev.flotilla.raft.assembly;

import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.ApplyExecutor;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.node.FileThread;
import dev.flotilla.raft.node.NodeLoop;
import dev.flotilla.raft.node.NodeRuntime;
import dev.flotilla.raft.node.PollingThread;
import dev.flotilla.raft.recovery.NodeRecovery;
import dev.flotilla.raft.replica.StorageFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of one node: the event loop, the appliers, the snapshot worker and the WAL's file
 * thread. Each repeatedly calls a pass, which is one iteration of its component's work.
 */
final class NodeThreads {
  private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

  /** How long each thread may take to finish its pass when the node stops. */
  private static final long JOIN_MILLIS = 5_000;

  final NodeRuntime runtime;
  private final NodeOptions options;
  private final NodeEnvironment env;
  private final FileThread files;
  private final List<PollingThread> threads = new ArrayList<>();

  private NodeThreads(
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
    runtime.loop().setWakeUp(addThread(name + "-loop", runtime.loop()::pass, fatal)::wake);
    List<? extends ApplyExecutor.Worker> workers = runtime.applier().workers();
    for (int i = 0; i < workers.size(); i++) {
      ApplyExecutor.Worker worker = workers.get(i);
      String suffix = workers.size() == 1 ? "-applier" : "-applier-" + (i + 1);
      worker.onWork(addThread(name + suffix, worker::pass, fatal)::wake);
    }
    runtime
        .snapshots()
        .onWork(addThread(name + "-snapshot", runtime.snapshots()::pass, fatal)::wake);
  }

  /** Recovers and starts the node and its transport. */
  static NodeThreads start(
      NodeOptions options, NodeEnvironment env, List<ReplicaSpec> replicas, FatalHandler fatal)
      throws IOException {
    AtomicBoolean reported = new AtomicBoolean();
    FatalHandler reportOnce =
        (exitCode, reason, cause) -> {
          if (reported.compareAndSet(false, true)) {
            fatal.fatal(exitCode, reason, cause);
          }
        };
    String filesName = options.name() + "-files";
    FileThread files =
        new FileThread(
            filesName, env.clock()::nanoTime, e -> onThreadFailure(reportOnce, filesName, e));
    NodeThreads node;
    try {
      NodeRuntime runtime = NodeRecovery.recover(options, env, replicas, reportOnce, files);
      node = new NodeThreads(options, env, runtime, files, reportOnce);
    } catch (IOException | RuntimeException e) {
      files.close();
      throw e;
    }
    node.threads.forEach(PollingThread::start);
    env.transport().start(node.runtime.receiver());
    return node;
  }

  /**
   * Stops the threads, and returns whether all have ended. If not, the caller must keep the data
   * directory locked, because a thread may still use the files.
   */
  boolean stop() {
    threads.forEach(PollingThread::stop);
    // Stop waiting at the first timeout, so that a hung disk does not cost one wait per thread.
    boolean ended = threads.stream().allMatch(thread -> thread.join(JOIN_MILLIS));
    env.transport().close();
    if (!ended) {
      // A thread stuck in a system call may still use the files, so they stay open.
      log.error("{}: a thread did not stop, its files stay open", options.name());
      return false;
    }
    runtime.close();
    files.close();
    return true;
  }

  private PollingThread addThread(String name, LongSupplier pass, FatalHandler fatal) {
    threads.add(new PollingThread(name, pass, e -> onThreadFailure(fatal, name, e)));
    return threads.getLast();
  }

  private static void onThreadFailure(FatalHandler fatal, String thread, Throwable cause) {
    log.error("{} failed", thread, cause);
    boolean storage =
        cause instanceof StorageFailure
            || cause instanceof StateStorageException
            || cause instanceof UncheckedIOException;
    int exitCode = storage ? NodeLoop.STORAGE_FAILURE : NodeLoop.INTERNAL_ERROR;
    fatal.fatal(exitCode, "thread " + thread + " failed: " + cause, cause);
  }
}
