package dev.flotilla.balancer.etcd;

/** Limits of the etcd services, for each balancer. */
final class EtcdLimits {
  /** Requests above this size are refused, as by etcd. */
  static final int MAX_REQUEST_BYTES = 3 << 19;

  /** A range with a larger answer is refused. Clients read it in parts, with a limit. */
  static final int MAX_RANGE_BYTES = 64 << 20;

  /** How long an answer waits for memory. */
  static final long MEMORY_WAIT_NANOS = 5_000_000_000L;

  /** Leases that one command renews. */
  static final int MAX_RENEWALS = 10_000;

  /** Renewals that one stream may have without an answer. */
  static final int MAX_STREAM_RENEWALS = 1_000;

  /** Pause after which a quiet watch that wants progress notifications gets one. */
  static final long PROGRESS_NANOS = 600_000_000_000L;

  private EtcdLimits() {}
}
