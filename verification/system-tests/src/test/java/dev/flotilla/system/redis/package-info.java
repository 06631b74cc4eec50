/** The Redis port of whole clusters: real libraries, faults, limits and stored data. */
@NullMarked
package dev.flotilla.system.redis;

import org.jspecify.annotations.NullMarked;
