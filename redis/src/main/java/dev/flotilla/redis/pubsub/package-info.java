/**
 * Publishing and subscribing.
 *
 * <p>A message is a write in its batch's transaction ({@link
 * dev.flotilla.redis.pubsub.MessageLog}), so it is sent if and only if its MULTI or script takes
 * effect. Each balancer with subscribers watches those writes, so all see one order. SUBSCRIBE and
 * UNSUBSCRIBE first wait until the watch has delivered all messages that were acknowledged before
 * them. A subscriber that may have missed a message is disconnected.
 *
 * <p>While keyspace notifications are on, each write carries the names of its events as a
 * <i>note</i>, which its group hands to watches unread.
 */
@NullMarked
package dev.flotilla.redis.pubsub;

import org.jspecify.annotations.NullMarked;
