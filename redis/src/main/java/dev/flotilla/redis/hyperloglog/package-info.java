/** HyperLogLogs, which are strings with the same bytes as in Redis. */
@NullMarked
package dev.flotilla.redis.hyperloglog;

import org.jspecify.annotations.NullMarked;
