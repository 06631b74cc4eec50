package dev.flotilla.raft.core;

/**
 * The node's access to the entries that a replica keeps in memory. Evicting them changes no
 * decision of the core, which reads them from the stored log again.
 */
public final class LogCache {
  private final EntryLog log;

  public LogCache(RaftCore core) {
    this.log = core.replica.log;
  }

  /** Returns the number of entries in the log, cached or not. */
  public long logLength() {
    return log.lastIndex() - log.base().index();
  }

  /** Evicts durable entries beyond {@code maxBytes}, and returns the size of the cache. */
  public long trim(long maxBytes) {
    return log.trimCache(maxBytes);
  }
}
