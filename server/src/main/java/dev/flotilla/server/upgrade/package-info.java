/**
 * Opens a node's folder, whichever release wrote it, and keeps its format in step with the cluster.
 *
 * <p>The migration from format 1 founds the group {@code meta}, and any other group of the kind
 * {@code mvcc} in the cluster file, on the nodes that the file names. If those are the first
 * group's nodes, as by default, they are that group's present voters. All founders must start once.
 * The cluster then has the newest level.
 */
@NullMarked
package dev.flotilla.server.upgrade;

import org.jspecify.annotations.NullMarked;
