/**
 * Describes each operation of kv.proto once: its name, keys, rights, size and level. The router,
 * the gate and the state machine ask the description, and pass the message on unchanged.
 */
@NullMarked
package dev.flotilla.proto.operation;

import org.jspecify.annotations.NullMarked;
