/**
 * Access control for etcd-style leases, shared by all protocols. Admission control cannot make
 * these checks on its own, because they require reading the lease's owner and keys from the group.
 */
@NullMarked
package dev.flotilla.balancer.lease;

import org.jspecify.annotations.NullMarked;
