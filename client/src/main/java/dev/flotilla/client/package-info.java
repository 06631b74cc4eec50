/**
 * The Java client library. The entry point is {@link dev.flotilla.client.FlotillaClient}.
 *
 * <ul>
 *   <li>{@link dev.flotilla.client.Request}: an operation with its options, such as a time to live
 *       or a condition.
 *   <li>{@link dev.flotilla.client.Transaction}: reads and writes of several keys that take effect
 *       atomically.
 *   <li>{@link dev.flotilla.client.ShardedLock}, {@link dev.flotilla.client.Store} and {@link
 *       dev.flotilla.client.JobQueue}: a lock, typed values and background jobs, which one
 *       transaction can combine.
 *   <li>{@link dev.flotilla.client.Outcome}: the result of a request. Blocking calls throw a {@link
 *       dev.flotilla.client.FlotillaException} instead.
 * </ul>
 *
 * <p>This package and its subpackages {@code shedlock} and {@code opentelemetry} are public API,
 * and stay compatible in later releases. The other subpackages are internal and may change at any
 * time.
 */
@NullMarked
package dev.flotilla.client;

import org.jspecify.annotations.NullMarked;
