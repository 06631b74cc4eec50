package dev.flotilla.balancer.redis;

/**
 * The kinds of Redis port on which a balancer listens: the main port, the port that allows stale
 * reads, and the Redis Sentinel port.
 */
enum PortKind {
  MAIN,
  STALE_READS,
  SENTINEL
}
