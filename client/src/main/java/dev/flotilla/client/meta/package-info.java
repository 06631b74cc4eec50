/**
 * The control plane's keyspace: the group {@code meta}. Every change is a transaction with a
 * comparison. Every process follows the keys it needs and keeps a copy, so it keeps working while
 * {@code meta} is unavailable.
 *
 * <p>Internal: may change at any time. Public only for the balancer and the command line.
 */
@NullMarked
package dev.flotilla.client.meta;

import org.jspecify.annotations.NullMarked;
