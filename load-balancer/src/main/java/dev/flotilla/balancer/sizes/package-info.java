/**
 * Adds up the keys of a prefix, for {@code flotilla du} and the dashboard.
 *
 * <p>A {@link dev.flotilla.balancer.sizes.SizeWalk} remembers which slots it has counted, and asks
 * the owner of each other slot for short steps. The nodes keep nothing between steps. So a key that
 * exists throughout is counted once, also if its slot moves or its leader changes, but the sums are
 * no snapshot.
 */
@NullMarked
package dev.flotilla.balancer.sizes;

import org.jspecify.annotations.NullMarked;
