package dev.flotilla.transfer.resp;

import java.time.Duration;

/** Finds the current master of a replicated Redis. */
public interface MasterLocator {
  /** A server that is silent for this long is skipped, because others can answer in its place. */
  Duration TIMEOUT = Duration.ofSeconds(3);

  /**
   * @throws OutageException if no master can be confirmed now
   * @throws RefusalException if the servers refuse to name their master
   */
  RedisAddress locate();
}
