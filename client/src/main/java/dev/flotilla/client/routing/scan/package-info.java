/**
 * Paginated scatter-gather over all groups, for scans and range deletes. The classes work with any
 * {@code KvService}.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.scan;

import org.jspecify.annotations.NullMarked;
