package dev.flotilla.bench.redis;

import dev.flotilla.bench.testbed.RunLog;
import java.util.List;

/** What {@code --only} chooses from. */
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
  BULLMQ_TWO;

  boolean isDefault() {
    return compareTo(FAILOVER) <= 0;
  }

  /** The loads on Flotilla that its targets are measured against. */
  List<RedisPart> baselines() {
    return switch (this) {
      case SET -> List.of(HTTP_SET);
      case GET -> List.of(HTTP_GET);
      case HTTP_GET -> List.of(GET);
      case BULLMQ_TWO -> List.of(BULLMQ);
      case HTTP_SET, HSET, MULTI, PIPELINE, INCR, LPUSH, ZADD -> List.of(SET);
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
