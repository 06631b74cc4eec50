/**
 * What a server knows of its cluster's groups, nodes and slots. The cluster file founds the cluster
 * ({@link dev.flotilla.server.layout.FileLayout}). From then on {@code meta} is the truth, the file
 * gives only addresses and tuning, and each node keeps the last state on its disk.
 */
@NullMarked
package dev.flotilla.server.layout;

import org.jspecify.annotations.NullMarked;
