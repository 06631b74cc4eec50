/**
 * Cluster metadata bootstrap and caching: a server's view of the layout. The cluster file defines
 * the initial layout ({@link dev.flotilla.server.layout.FileLayout}). After bootstrap the metadata
 * group is the source of truth, the file supplies only addresses and tuning, and each node caches
 * the last known state on its disk.
 */
@NullMarked
package dev.flotilla.server.layout;

import org.jspecify.annotations.NullMarked;
