package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.redis.RedisMetrics.Dropped;
import dev.flotilla.redis.resp.Reply;

/**
 * The reasons for which the balancer closes a Redis connection. Each has a message for logs and
 * error replies that states the exceeded limit.
 */
enum CloseReason {
  TOO_MANY_CONNECTIONS(
      Dropped.TOO_MANY,
      "its address or the balancer has too many connections (limits.redis-connections)"),
  NOT_REDIS(Dropped.PROTOCOL, "it does not keep to Redis's protocol"),
  NO_TLS(Dropped.PROTOCOL, "it sends plain text to a port with TLS"),
  SLOW_COMMAND(Dropped.SLOW, "a command fell 10 seconds behind 16 KiB a second"),
  REPLIES_UNREAD(Dropped.SLOW, "its replies were not read for 60 seconds"),
  COSTLY_REPLIES_UNREAD(
      Dropped.SLOW,
      "its replies take more than 4 MiB or all of its share of the memory, and were not read for 10 seconds"),
  MESSAGES_UNREAD(Dropped.SLOW, "more than 32 MiB of its messages are unread"),
  MONITOR_UNREAD(Dropped.SLOW, "more than 8 MiB of its MONITOR's lines are unread"),
  BACKLOG(Dropped.MEMORY, "more than 8 MiB of commands wait behind a blocked one"),
  OVERDRAFT(
      Dropped.MEMORY,
      "the balancer has no memory for all replies, and this connection has the most"),
  NO_ROOM(
      Dropped.MEMORY,
      "a command that it cannot do without got no memory, or no place among the operations in flight"),
  NO_LOGIN(Dropped.UNAUTHENTICATED, "it was not logged in for 30 seconds"),
  LOGIN_ENDED(Dropped.UNAUTHENTICATED, "its token was revoked or expired while it was blocked"),
  RIGHT_LOST(Dropped.UNAUTHENTICATED, "it may no longer read one of its channels"),
  MONITOR_RIGHT_LOST(Dropped.UNAUTHENTICATED, "it may no longer use MONITOR"),
  NO_RULES(Dropped.UNAUTHENTICATED, "the balancer has not loaded the access rules yet"),
  MISSED_MESSAGES(Dropped.MISSED_MESSAGES, "it may have missed a message"),
  NOT_SUBSCRIBED(
      Dropped.MISSED_MESSAGES,
      "a subscription could not begin within a minute, for lack of a group or of its user's rate");

  /** The reason's label in the metrics. */
  final Dropped kind;

  final String text;

  CloseReason(Dropped kind, String text) {
    this.kind = kind;
    this.text = text;
  }

  /** Returns the error reply for the first command that will not be executed. */
  Reply lastError() {
    return Reply.error("ERR the connection is closed, because " + text);
  }
}
