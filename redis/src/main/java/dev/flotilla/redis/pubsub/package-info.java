/**
 * Publish/subscribe and keyspace notifications, implemented with watches on stored keys.
 *
 * <p>As in a transactional outbox, a message is written by the transaction that commits its batch
 * of commands ({@link dev.flotilla.redis.pubsub.MessageLog}), so it is sent if and only if its
 * MULTI or script takes effect. Each balancer with subscribers watches those writes, so all
 * balancers see the same order. SUBSCRIBE and UNSUBSCRIBE commit their counts, and take effect at
 * that place among the messages ({@link dev.flotilla.redis.pubsub.CountWriter}). A subscriber that
 * may have missed a message is disconnected.
 *
 * <p>While keyspace notifications are enabled, a write lists its events in a <i>note</i>: an
 * attachment that the Raft group forwards to watches without interpreting it. Watchers infer an
 * expiry, an eviction and a plain deletion, so under the default setting most writes need no note.
 */
@NullMarked
package dev.flotilla.redis.pubsub;

import org.jspecify.annotations.NullMarked;
