/** Measures the Redis port against its targets, and beside Valkey and Kvrocks. */
@NullMarked
package dev.flotilla.bench.redis;

import org.jspecify.annotations.NullMarked;
