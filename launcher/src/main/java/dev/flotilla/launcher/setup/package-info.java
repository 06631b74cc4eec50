/**
 * {@code flotilla setup}: from the addresses of empty machines to a cluster with TLS and tokens.
 *
 * <p>The operator's directory holds the cluster file and the certificates, and nothing else is
 * state: bundles are derived from those two. Each step checks before it writes, and can be
 * repeated.
 */
@NullMarked
package dev.flotilla.launcher.setup;

import org.jspecify.annotations.NullMarked;
