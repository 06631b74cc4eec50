package dev.flotilla.bench.redis;

import dev.flotilla.bench.testbed.RunLog;
import java.util.List;

/**
 * The parts (workloads) of {@code bench/run redis} that {@code --only} can select; the package
 * documentation describes them. {@code BULLMQ} passes jobs through that Redis-based queue library.
 * {@code HTTP_} means the equivalent request to the HTTP API, {@code _TWO} means through two
 * balancers, and {@code _ALONE} means on a single connection. {@code WAKING} measures the wake-up
 * latency of BLPOP, {@code AGING} a heavily used list, and {@code SIZES} collections of two sizes.
 * {@code BLOCKED} and {@code BLOCKED_CONSUMERS} measure the CPU cost of clients that wait in BLPOP
 * or XREADGROUP. {@code GET_UNCACHED} reads more keys than the balancer caches, {@code GET_STALE}
 * allows stale reads, and {@code STREAM_PENDING} uses a stream with many unacknowledged entries.
 */
enum RedisPart {
  SET,
  HTTP_SET,
  HSET,
  MULTI,
  PIPELINE,
  INCR,
  LPUSH,
  INCR_TWO,
  LPUSH_TWO,
  ZADD,
  GET,
  GET_PIPELINE,
  GET_ALONE,
  HTTP_GET,
  BULLMQ,
  STREAM,
  WAKING,
  FAILOVER,
  AGING,
  SIZES,
  BLOCKED,
  BLOCKED_CONSUMERS,
  STREAM_PENDING,
  GET_UNCACHED,
  GET_STALE,
  BULLMQ_TWO,
  SET_EX;

  /** Returns whether this workload runs without {@code --only}. */
  boolean isDefault() {
    return compareTo(FAILOVER) <= 0;
  }

  /** Returns the other Flotilla workloads with which this part's results are compared. */
  List<RedisPart> baselines() {
    return switch (this) {
      case SET -> List.of(HTTP_SET);
      case GET -> List.of(HTTP_GET);
      case HTTP_GET -> List.of(GET);
      case BULLMQ_TWO -> List.of(BULLMQ);
      case HTTP_SET, SET_EX, HSET, MULTI, PIPELINE, INCR, LPUSH, ZADD -> List.of(SET);
      case INCR_TWO -> List.of(SET, INCR);
      case LPUSH_TWO -> List.of(SET, LPUSH);
      case STREAM_PENDING -> List.of(STREAM);
      case GET_PIPELINE,
          STREAM,
          BLOCKED_CONSUMERS,
          GET_ALONE,
          GET_UNCACHED,
          GET_STALE,
          BULLMQ,
          WAKING,
          FAILOVER,
          AGING,
          SIZES,
          BLOCKED ->
          List.of();
    };
  }

  @Override
  public String toString() {
    return RunLog.label(this);
  }
}
