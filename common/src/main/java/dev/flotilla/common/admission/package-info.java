/**
 * A balancer's admission queue, in which the requests of all protocols wait while their groups are
 * busy. A request that waits has had no effect, so it may be reordered or refused. The package has
 * no threads and no I/O, and the simulator runs it unchanged.
 */
@NullMarked
package dev.flotilla.common.admission;

import org.jspecify.annotations.NullMarked;
