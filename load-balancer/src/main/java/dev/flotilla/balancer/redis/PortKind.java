package dev.flotilla.balancer.redis;

/** The port that a Redis connection has arrived at. */
enum PortKind {
  MAIN,
  STALE_READS,
  SENTINEL
}
