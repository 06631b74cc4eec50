/** The mapping of keys to hash slots, on which all clients, balancers and nodes must agree. */
@NullMarked
package dev.flotilla.common.slot;

import org.jspecify.annotations.NullMarked;
