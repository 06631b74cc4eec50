/**
 * Tells clients that keep copies of keys when those change.
 *
 * <p>While any connection tracks keys, its balancer watches the names of all changes, whoever makes
 * them. A key is entered when the reply that has read it leaves. If a change of the key has arrived
 * since that read began, the reply may be older, so an invalidation follows it at once.
 *
 * <p>When the watch has lost changes or falls behind, each client must forget all, and until the
 * watch is well again an invalidation follows every read.
 */
@NullMarked
package dev.flotilla.redis.tracking;

import org.jspecify.annotations.NullMarked;
