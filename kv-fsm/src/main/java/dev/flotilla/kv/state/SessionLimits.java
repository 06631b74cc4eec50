package dev.flotilla.kv.state;

/**
 * The retention limits of client sessions, which store responses in order to deduplicate retries.
 * The limits are replicated, because replicas with different limits would diverge.
 */
public interface SessionLimits {
  /** Returns the maximum number of responses kept per session. */
  int sessionWindow();

  /** Returns how long responses are kept after a client's last command. */
  long sessionTtlMillis();

  /** Returns how long a session still rejects old commands after its responses are dropped. */
  long sessionRetiredMillis();
}
