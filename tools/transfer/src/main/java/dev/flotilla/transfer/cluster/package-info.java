/**
 * Bulk export from and import into a running Flotilla cluster: a source and a destination for
 * copying keys. The separate keyspace of the etcd API is not covered.
 */
@NullMarked
package dev.flotilla.transfer.cluster;

import org.jspecify.annotations.NullMarked;
