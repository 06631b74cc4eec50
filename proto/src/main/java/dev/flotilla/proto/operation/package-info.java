/**
 * The command table: the metadata of each operation of kv.proto, namely its name, keys, required
 * permissions, size and feature level (the cluster-wide version that it needs). Request routing,
 * admission control and the state machine all consult this table, and pass the message itself on
 * unchanged.
 */
@NullMarked
package dev.flotilla.proto.operation;

import org.jspecify.annotations.NullMarked;
