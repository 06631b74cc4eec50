/**
 * Mutual TLS between the processes of a cluster: reloadable certificates and keys, and the
 * identities in certificates. Authorization is handled elsewhere.
 */
@NullMarked
package dev.flotilla.common.tls;

import org.jspecify.annotations.NullMarked;
