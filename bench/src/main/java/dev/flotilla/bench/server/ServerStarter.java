package dev.flotilla.bench.server;

import java.io.IOException;
import java.util.List;

/** Starts the servers of one database system for a benchmark. */
public interface ServerStarter {
  /**
   * Returns the version that the system reports.
   *
   * @throws IOException if the system is not installed; the message says how to install it
   */
  String version(BenchEnvironment environment) throws IOException, InterruptedException;

  /** Returns the class path of the load generator's process. */
  default String clientClassPath(BenchEnvironment environment) throws IOException {
    return environment.flotillaClassPath();
  }

  /**
   * Starts all servers, and may return before they are ready.
   *
   * @throws IOException if a server cannot be started
   */
  Servers start(BenchEnvironment environment, Processes processes)
      throws IOException, InterruptedException;

  /**
   * Captures the state that suspending the servers may change, such as leadership, and returns the
   * action that restores it. A system's processes are suspended while another system is measured.
   */
  default ResumeAction beforePause(Servers servers) {
    return () -> true;
  }

  /** Restores the state of servers that were suspended and have been resumed. */
  interface ResumeAction {
    /** Restores the state and returns whether that succeeded. */
    boolean run() throws InterruptedException;
  }

  /**
   * The running servers of a system.
   *
   * @param cluster the cluster id, or empty if the system has none
   * @param addresses each server's host:port, in the order that the system's client drivers expect
   * @param pids the ids of all server processes
   */
  record Servers(String cluster, List<String> addresses, List<Long> pids) {}
}
