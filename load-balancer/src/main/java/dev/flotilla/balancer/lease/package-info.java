/**
 * Access control for etcd-style leases, shared by all protocols. The general permission check sees
 * only the request, whereas these checks must read a lease's owner and keys from its group.
 */
@NullMarked
package dev.flotilla.balancer.lease;

import org.jspecify.annotations.NullMarked;
