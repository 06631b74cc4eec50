/**
 * Raises a cluster to the newest level once all its nodes run this version.
 *
 * <p>The order makes every interruption harmless. First each node raises the format of its folder,
 * so that it cannot go back to the earlier release. Only then does {@code meta} record the level,
 * which allows the new commands. Nodes that read it refuse peers of the earlier release.
 */
@NullMarked
package dev.flotilla.control.upgrade;

import org.jspecify.annotations.NullMarked;
