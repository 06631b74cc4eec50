package dev.flotilla.bench.compare.server;

import java.io.IOException;
import java.util.List;

/** Starts the servers of one system. */
public interface Starter {
  /**
   * As the system itself says it.
   *
   * @throws IOException when it cannot be measured on this machine: why, and what to do about it
   */
  String version(Site site) throws IOException, InterruptedException;

  /** The class path of the client process. */
  default String clientClassPath(Site site) throws IOException {
    return site.flotillaClassPath();
  }

  /**
   * Starts everything; need not wait until it answers.
   *
   * @throws IOException when something cannot be started
   */
  Servers start(Site site, Processes processes) throws IOException, InterruptedException;

  /**
   * The servers of a system while it runs.
   *
   * @param cluster what they call themselves together; empty when they have no name
   * @param addresses host:port of each, in the order in which the system's drivers expect them
   * @param pids of every process that serves
   */
  record Servers(String cluster, List<String> addresses, List<Long> pids) {}
}
