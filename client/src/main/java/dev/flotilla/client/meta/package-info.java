/**
 * The client of the cluster's metadata store: the etcd-style MVCC store in the metadata group,
 * {@code meta}. Every change is a compare-and-swap transaction. Every process lists and then
 * watches the keys it needs and keeps a copy, so it keeps working while that group is unavailable.
 *
 * <p>Internal: may change at any time. Public only for the balancer and the command line.
 */
@NullMarked
package dev.flotilla.client.meta;

import org.jspecify.annotations.NullMarked;
