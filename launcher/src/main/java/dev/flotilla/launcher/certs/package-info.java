/** An X.509 certificate authority (CA) that issues, renews, lists and revokes certificates. */
@NullMarked
package dev.flotilla.launcher.certs;

import org.jspecify.annotations.NullMarked;
