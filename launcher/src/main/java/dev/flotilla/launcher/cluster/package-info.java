/**
 * Process supervision for a local cluster ({@code flotilla up}): preflight checks, starting and
 * monitoring the cluster in one JVM or as separate processes, and the {@code cluster.json} file
 * that describes the running cluster.
 */
@NullMarked
package dev.flotilla.launcher.cluster;

import org.jspecify.annotations.NullMarked;
