/**
 * Process supervision for a local cluster ({@code flotilla up}): preflight checks, starting and
 * monitoring it in one JVM or as separate processes, and its {@code cluster.json} file.
 */
@NullMarked
package dev.flotilla.launcher.cluster;

import org.jspecify.annotations.NullMarked;
