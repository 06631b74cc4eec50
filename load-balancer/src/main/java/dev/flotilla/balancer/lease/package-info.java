/**
 * Who may use a lease, whatever the protocol. The gate cannot decide that alone, because it takes a
 * read of the lease's owner and keys.
 */
@NullMarked
package dev.flotilla.balancer.lease;

import org.jspecify.annotations.NullMarked;
