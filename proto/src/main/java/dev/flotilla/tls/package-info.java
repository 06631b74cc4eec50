/**
 * TLS between the processes of a cluster: reloadable certificates and keys, and certificate
 * identities. Authorization does not belong here.
 */
@NullMarked
package dev.flotilla.tls;

import org.jspecify.annotations.NullMarked;
