/**
 * Reading the changes of groups, for watches and for copies of {@code meta}. Nothing here has a
 * thread or a clock of its own, so the simulator runs this code unchanged.
 *
 * <p>Internal: may change at any time. Public only for the balancer and the simulator.
 */
@NullMarked
package dev.flotilla.client.history;

import org.jspecify.annotations.NullMarked;
