/**
 * The command table: each operation of kv.proto with its name, keys, required permissions, size and
 * feature level. Request routing, admission control and the state machine all consult this table,
 * and pass the message itself on unchanged.
 */
@NullMarked
package dev.flotilla.common.operation;

import org.jspecify.annotations.NullMarked;
