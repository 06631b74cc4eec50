/** What sessions, lanes and listings share: threads, time, and the errors of the cluster. */
@NullMarked
package dev.flotilla.redis.runtime;

import org.jspecify.annotations.NullMarked;
