/**
 * Finalization of a rolling upgrade: raises the feature level once all nodes run this release.
 *
 * <p>The order of the steps makes any interruption harmless. First, each node raises the format
 * version of its data directory, which prevents a downgrade. Only then does the metadata group
 * record the new level, which enables the new commands. Nodes that have read the new level reject
 * peers of the earlier release.
 */
@NullMarked
package dev.flotilla.control.upgrade;

import org.jspecify.annotations.NullMarked;
