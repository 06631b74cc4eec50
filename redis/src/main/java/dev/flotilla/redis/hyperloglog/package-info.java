/**
 * HyperLogLog cardinality estimation (PFADD, PFCOUNT and PFMERGE). Sketches are stored as strings
 * that are byte-compatible with Redis.
 */
@NullMarked
package dev.flotilla.redis.hyperloglog;

import org.jspecify.annotations.NullMarked;
