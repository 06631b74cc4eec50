/**
 * The table that says which group owns each slot. Depends on the JDK and the slot hash only.
 *
 * <p>Internal: may change at any time. Public only for the balancer, the command line and the
 * simulator.
 */
@NullMarked
package dev.flotilla.client.ring;

import org.jspecify.annotations.NullMarked;
