/**
 * The work that a connection submits, and its result. A session creates a {@link
 * dev.flotilla.redis.job.Job}, the {@linkplain dev.flotilla.redis.lane lanes} schedule it, and a
 * {@linkplain dev.flotilla.redis.batch batch} executes it.
 *
 * <p>Scheduling and execution keep their state for a job in its mutable fields. Unless documented
 * otherwise, a submitted job belongs to the {@linkplain dev.flotilla.redis.engine engine loop}, or
 * to the thread that is running it.
 */
@NullMarked
package dev.flotilla.redis.job;

import org.jspecify.annotations.NullMarked;
