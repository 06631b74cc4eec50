/** The consistent-hash ring, which places slots on groups. Pure functions. */
@NullMarked
package dev.flotilla.control.ring;

import org.jspecify.annotations.NullMarked;
