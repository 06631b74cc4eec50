/**
 * What a command sees: its {@link dev.flotilla.redis.view.CommandContext} and the keys of a {@link
 * dev.flotilla.redis.view.KeyView}.
 *
 * <p>A handler never waits, and it may run several times for one request. Only its last run counts,
 * so it must have no effect outside the view.
 */
@NullMarked
package dev.flotilla.redis.view;

import org.jspecify.annotations.NullMarked;
