/**
 * Paginated scatter-gather over all groups, for scans and range deletes. The classes need only a
 * {@code KvService}, not the router itself.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.scan;

import org.jspecify.annotations.NullMarked;
