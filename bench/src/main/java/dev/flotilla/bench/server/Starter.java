package dev.flotilla.bench.server;

import java.io.IOException;
import java.util.List;

/** Starts the servers of one system. */
public interface Starter {
  /**
   * The version that the system reports.
   *
   * @throws IOException when the system is not installed; the message says how to install it
   */
  String version(BenchEnvironment environment) throws IOException, InterruptedException;

  /** The class path of the client process. */
  default String clientClassPath(BenchEnvironment environment) throws IOException {
    return environment.flotillaClassPath();
  }

  /**
   * Starts all servers. May return before they are ready.
   *
   * @throws IOException when something cannot be started
   */
  Servers start(BenchEnvironment environment, Processes processes)
      throws IOException, InterruptedException;

  /** Notes what a pause of these servers may change. */
  default Recovery beforePause(Servers servers) {
    return () -> true;
  }

  /** Brings servers that go on after a pause back to where they were. */
  interface Recovery {
    /** Returns whether that has succeeded. */
    boolean run() throws InterruptedException;
  }

  /**
   * The servers of a system while it runs.
   *
   * @param cluster the cluster id; empty if the system has none
   * @param addresses host:port of each, in the order in which the system's drivers expect them
   * @param pids of all server processes
   */
  record Servers(String cluster, List<String> addresses, List<Long> pids) {}
}
