/**
 * Reads and writes whole collections in pieces, for export, import and the dashboard. It needs no
 * engine: it sends its requests through a function, and waits for their answers.
 */
@NullMarked
package dev.flotilla.redis.dump;

import org.jspecify.annotations.NullMarked;
