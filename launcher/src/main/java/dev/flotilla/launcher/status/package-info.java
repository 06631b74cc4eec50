/**
 * Cluster status reporting that several commands share: status tables, the progress of a topology
 * change, and the comparison of replicas' state hashes.
 */
@NullMarked
package dev.flotilla.launcher.status;

import org.jspecify.annotations.NullMarked;
