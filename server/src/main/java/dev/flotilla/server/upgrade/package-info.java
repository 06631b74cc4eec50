/**
 * Opens a node's folder, whichever release wrote it, and keeps its format in step with the cluster.
 */
@NullMarked
package dev.flotilla.server.upgrade;

import org.jspecify.annotations.NullMarked;
