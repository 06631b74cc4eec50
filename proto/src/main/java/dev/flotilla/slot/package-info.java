/** The key-to-slot hash, on which all clients, balancers and nodes must agree. */
@NullMarked
package dev.flotilla.slot;

import org.jspecify.annotations.NullMarked;
