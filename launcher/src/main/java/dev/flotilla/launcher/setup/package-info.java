/**
 * Cluster provisioning: {@code flotilla setup} turns a list of empty machines into a cluster with
 * TLS and token authentication.
 *
 * <p>The only state is the cluster's configuration file and certificates, in a directory on the
 * operator's machine. Each machine's bundle (a ZIP file with its configuration and certificates) is
 * derived from those files. Each step validates before it writes, and is idempotent.
 */
@NullMarked
package dev.flotilla.launcher.setup;

import org.jspecify.annotations.NullMarked;
