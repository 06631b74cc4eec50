/**
 * Runtime support shared by the components that execute Redis commands: event loops and message
 * passing between them, worker threads, clocks, timeouts, and the mapping of cluster failures to
 * Redis errors.
 */
@NullMarked
package dev.flotilla.redis.runtime;

import org.jspecify.annotations.NullMarked;
