/**
 * A distributed scan that totals the number and size of the keys under a prefix, like Unix {@code
 * du}, for {@code flotilla du} and the dashboard.
 *
 * <p>A {@link dev.flotilla.balancer.sizes.SizeScan} tracks which slots it has counted, and scans
 * the remaining ones with short requests to the groups that own them. The nodes keep no state
 * between requests. A key that exists throughout the scan is therefore counted exactly once, even
 * if its slot migrates or its leader changes, but the totals are not a point-in-time snapshot.
 */
@NullMarked
package dev.flotilla.balancer.sizes;

import org.jspecify.annotations.NullMarked;
