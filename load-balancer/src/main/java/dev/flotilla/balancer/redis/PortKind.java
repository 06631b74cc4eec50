package dev.flotilla.balancer.redis;

/** The kinds of Redis port: the main one, that for stale reads, and the Redis Sentinel port. */
enum PortKind {
  MAIN,
  STALE_READS,
  SENTINEL
}
