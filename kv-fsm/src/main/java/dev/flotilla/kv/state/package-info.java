/**
 * Shared parts of state machines built on a {@link dev.flotilla.kv.engine.KvEngine}: state digest,
 * replicated clock, client sessions and expiry. Each state machine defines its own records.
 */
@NullMarked
package dev.flotilla.kv.state;

import org.jspecify.annotations.NullMarked;
