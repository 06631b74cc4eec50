package dev.flotilla.transfer.resp;

import java.time.Duration;

/** Finds a replicated Redis's current master, by querying its Sentinels or cluster nodes. */
public interface MasterLocator {
  /** The time after which an unresponsive server is skipped in favor of the others. */
  Duration TIMEOUT = Duration.ofSeconds(3);

  /**
   * Returns the current master's address.
   *
   * @throws OutageException if no master can currently be confirmed
   * @throws RefusalException if the servers reject the query
   */
  RedisAddress locate();
}
