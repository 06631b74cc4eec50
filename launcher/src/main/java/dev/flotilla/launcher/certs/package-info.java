/** The built-in certificate authority (CA): issues, renews, lists and revokes certificates. */
@NullMarked
package dev.flotilla.launcher.certs;

import org.jspecify.annotations.NullMarked;
