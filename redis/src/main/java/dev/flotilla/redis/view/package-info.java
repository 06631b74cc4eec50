/**
 * The transactional API that Redis command handlers use: a {@link
 * dev.flotilla.redis.view.CommandContext}, and the keys of a {@link
 * dev.flotilla.redis.view.KeyView}. Commands run under optimistic concurrency control.
 *
 * <p>A handler never blocks, and may run several times for one request: after a conflict, or once
 * data that it needed has been loaded. Only its last run takes effect, so it must have no side
 * effects outside the view.
 */
@NullMarked
package dev.flotilla.redis.view;

import org.jspecify.annotations.NullMarked;
