/**
 * An X.509 certificate authority (CA) built into the command line, which issues, renews, lists and
 * revokes a cluster's certificates.
 */
@NullMarked
package dev.flotilla.launcher.certs;

import org.jspecify.annotations.NullMarked;
