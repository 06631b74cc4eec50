/** Runs the commands of all connections in batches, and commits each batch as one transaction. */
@NullMarked
package dev.flotilla.redis.engine;

import org.jspecify.annotations.NullMarked;
