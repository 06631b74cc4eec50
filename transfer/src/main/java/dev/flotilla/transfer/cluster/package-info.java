/**
 * Bulk export from and import into a running Flotilla cluster: a key source and a key target for
 * its sharded store.
 */
@NullMarked
package dev.flotilla.transfer.cluster;

import org.jspecify.annotations.NullMarked;
