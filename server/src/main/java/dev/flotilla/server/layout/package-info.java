/**
 * Cluster metadata bootstrap and caching: a server's view of the layout, which consists of the
 * cluster's groups, nodes and slot assignments. The YAML configuration file defines the initial
 * layout ({@link dev.flotilla.server.layout.FileLayout}). After bootstrap the Raft group that
 * stores the metadata is the source of truth, the file supplies only addresses and tuning, and each
 * node caches the last known state on its disk.
 */
@NullMarked
package dev.flotilla.server.layout;

import org.jspecify.annotations.NullMarked;
