/**
 * Distributed locks with a TTL for ShedLock, which runs a scheduled task on one of many servers.
 *
 * <p>This package is public: programs that use it keep working in later releases.
 */
@NullMarked
package dev.flotilla.client.shedlock;

import org.jspecify.annotations.NullMarked;
