/** Round-trip time estimation for connections. It does no I/O, so it also runs in simulations. */
@NullMarked
package dev.flotilla.common.link;

import org.jspecify.annotations.NullMarked;
