/**
 * Tells clients that keep copies of keys when those change.
 *
 * <p>While any connection tracks keys, its balancer watches the names of all changes, whoever makes
 * them. A key is entered just before the reply that has read it leaves. If a newer change has
 * arrived since that read began, an invalidation follows the reply at once. The watch lags, so it
 * also brings changes that a read has seen. Their revisions tell them apart.
 *
 * <p>When the watch has lost changes or falls behind, each client must forget all, and until the
 * watch is well again an invalidation follows every read.
 */
@NullMarked
package dev.flotilla.redis.tracking;

import org.jspecify.annotations.NullMarked;
