/**
 * Makes the nodes of a cluster without TLS require its {@link
 * dev.flotilla.common.net.ClusterSecret} while access control is on.
 *
 * <p>The order of the steps locks no server out, and leaves no node open. First, every node and
 * balancer must have the same secret. Then the metadata group records the requirement, which each
 * node stores with its layout. Only when all nodes have confirmed that is access control switched
 * on. The requirement ends after access control has been switched off.
 */
@NullMarked
package dev.flotilla.control.secret;

import org.jspecify.annotations.NullMarked;
