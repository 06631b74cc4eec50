/**
 * Building blocks for replicated state machines on top of a {@link
 * dev.flotilla.kv.engine.KvEngine}: an incremental state digest, a clock driven by log entry
 * timestamps, client sessions that deduplicate retries, and expiry. Each state machine defines its
 * own records.
 */
@NullMarked
package dev.flotilla.kv.state;

import org.jspecify.annotations.NullMarked;
