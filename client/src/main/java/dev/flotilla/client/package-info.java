/**
 * The Java client. Begin with {@link dev.flotilla.client.FlotillaClient}.
 *
 * <ul>
 *   <li>{@link dev.flotilla.client.Request}: an operation with its options, such as a time to live
 *       or a condition.
 *   <li>{@link dev.flotilla.client.Transaction}: reads and writes of several keys that take effect
 *       together.
 *   <li>{@link dev.flotilla.client.Outcome}: the result of a request. Blocking calls throw a {@link
 *       dev.flotilla.client.FlotillaException} instead.
 * </ul>
 *
 * This package, {@code shedlock} and {@code opentelemetry} are public: programs that use them keep
 * working in later releases. The other packages below it are internal and may change at any time.
 */
@NullMarked
package dev.flotilla.client;

import org.jspecify.annotations.NullMarked;
