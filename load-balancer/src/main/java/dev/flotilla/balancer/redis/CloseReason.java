package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.redis.RedisMetrics.DropReason;
import dev.flotilla.redis.resp.Reply;

/**
 * The reasons for which the balancer closes a Redis connection. Each has a message for logs and
 * error replies that states the exceeded limit.
 */
enum CloseReason {
  TOO_MANY_CONNECTIONS(
      DropReason.TOO_MANY,
      "its address or the balancer has too many connections (limits.redis-connections)"),
  PROTOCOL_ERROR(DropReason.PROTOCOL, "it does not keep to Redis's protocol"),
  NO_TLS(DropReason.PROTOCOL, "it sends plain text to a port with TLS"),
  SLOW_COMMAND(DropReason.SLOW, "a command fell 10 seconds behind 16 KiB a second"),
  REPLIES_UNREAD(DropReason.SLOW, "its replies were not read for 60 seconds"),
  LARGE_REPLIES_UNREAD(
      DropReason.SLOW,
      "its replies take more than 4 MiB or all of its share of the memory, and were not read for 10 seconds"),
  MESSAGES_UNREAD(DropReason.SLOW, "more than 32 MiB of its messages are unread"),
  MONITOR_UNREAD(DropReason.SLOW, "more than 8 MiB of its MONITOR's lines are unread"),
  BACKLOG(DropReason.MEMORY, "more than 8 MiB of commands wait behind a blocked one"),
  REPLY_MEMORY_EXHAUSTED(
      DropReason.MEMORY,
      "the balancer has no memory for all replies, and this connection has the most"),
  IDLE_WITH_LARGE_INPUT(
      DropReason.MEMORY,
      "it kept a large MULTI or WATCH open and idle for 30 seconds while others waited for its memory"),
  /** A command that cannot safely be skipped, such as MULTI, timed out waiting for memory. */
  NO_CAPACITY(DropReason.MEMORY, "a command that it cannot do without got no memory"),
  NO_LOGIN(DropReason.UNAUTHENTICATED, "it was not logged in for 30 seconds"),
  LOGIN_ENDED(DropReason.UNAUTHENTICATED, "its token was revoked or expired while it was blocked"),
  CHANNEL_ACCESS_LOST(DropReason.UNAUTHENTICATED, "it may no longer read one of its channels"),
  MONITOR_ACCESS_LOST(DropReason.UNAUTHENTICATED, "it may no longer use MONITOR"),
  ACCESS_RULES_NOT_LOADED(
      DropReason.UNAUTHENTICATED, "the balancer has not loaded the access rules yet"),
  MISSED_MESSAGES(DropReason.MISSED_MESSAGES, "it may have missed a message"),
  MONITOR_INCOMPLETE(
      DropReason.MISSED_MESSAGES,
      "its MONITOR would miss the commands of another balancer, or over 1 MiB of a script's"),
  /** A subscription could not start in time, because of an unavailable group or a rate limit. */
  NOT_SUBSCRIBED(
      DropReason.MISSED_MESSAGES,
      "a subscription could not begin within a minute, for lack of a group or of its user's rate");

  /** The reason's label in the metrics. */
  final DropReason kind;

  final String text;

  CloseReason(DropReason kind, String text) {
    this.kind = kind;
    this.text = text;
  }

  /** Whether the client has not read its replies in time. */
  boolean isUnread() {
    return this == REPLIES_UNREAD || this == LARGE_REPLIES_UNREAD;
  }

  /** Returns the error reply for the first command that will not be executed. */
  Reply errorReply() {
    return Reply.error("ERR the connection is closed, because " + text);
  }
}
