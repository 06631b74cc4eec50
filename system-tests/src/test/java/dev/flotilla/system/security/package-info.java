/** A cluster with certificates and tokens, and what it refuses. */
@NullMarked
package dev.flotilla.system.security;

import org.jspecify.annotations.NullMarked;
