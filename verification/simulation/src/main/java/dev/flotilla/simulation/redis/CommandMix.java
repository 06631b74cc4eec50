package dev.flotilla.simulation.redis;

/** The commands that the {@link DatabaseClients} send, each aimed at one guarantee. */
public enum CommandMix {
  /** Pipelines that mix reads and writes, of which some time out. */
  PIPELINES,
  /** Blocking pops, and pushes whose elements the same pipeline removes again. */
  WAITERS,
  /** KEYS, DBSIZE, SCAN and RANDOMKEY, also in MULTIs and scripts. */
  LISTINGS,
  /** FLUSHDB, also in MULTIs and scripts. */
  FLUSHES,
  /** WATCH of keys that others create and delete. */
  WATCHES,
  /** Keys whose TTL is removed just as it ends. */
  EXPIRY,
  /** Keys with absolute deadlines, which a clock that was wrong earlier must not shorten. */
  DEADLINES
}
