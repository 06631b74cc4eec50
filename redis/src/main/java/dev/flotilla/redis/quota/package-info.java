/** Storage quotas for Redis commands: decides which may still run when a quota is full. */
@NullMarked
package dev.flotilla.redis.quota;

import org.jspecify.annotations.NullMarked;
