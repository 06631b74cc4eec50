/** Per-field expiry (TTL) of Redis hashes: the definitions that nodes and balancers share. */
@NullMarked
package dev.flotilla.common.expiry;

import org.jspecify.annotations.NullMarked;
