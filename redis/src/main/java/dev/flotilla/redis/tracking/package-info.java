/**
 * Cache invalidation for Redis's client-side caching (CLIENT TRACKING). Unlike in Redis, changes
 * are detected asynchronously, by an etcd-style watch on the Raft groups.
 *
 * <p>While any connection tracks keys, its balancer watches the names of all changed keys,
 * regardless of who changes them. A connection starts tracking a key just before the reply to its
 * read of that key is sent. If the watch reported a newer change while the read was in flight, an
 * invalidation immediately follows the reply. The watch lags, so it also reports changes that a
 * read has already seen. Such changes are recognized by their revisions.
 *
 * <p>A PING waits until the watch has delivered all acknowledged writes. Other replies do not,
 * because each would then need all groups, and wait for their prepared transactions.
 *
 * <p>When the watch loses changes or falls behind, every client must flush its cache, and until the
 * watch has recovered, an invalidation follows every read, and is repeated at the next two ticks
 * for clients that cache a reply only after they have processed what follows it.
 */
@NullMarked
package dev.flotilla.redis.tracking;

import org.jspecify.annotations.NullMarked;
