/**
 * Access control for etcd-style leases, shared by all protocols. The balancer's general permission
 * check sees only the request, whereas these checks must read a lease's owner (the user who created
 * it) and keys from the Raft group that stores it.
 */
@NullMarked
package dev.flotilla.balancer.lease;

import org.jspecify.annotations.NullMarked;
