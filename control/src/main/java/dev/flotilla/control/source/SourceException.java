package dev.flotilla.control.source;

import java.io.IOException;

/** Thrown if a call to a {@link ClusterSource} fails. The message is a sentence for an operator. */
public final class SourceException extends IOException {
  private static final long serialVersionUID = 1L;

  public enum Reason {
    /** No node responded in time. A later call may succeed. */
    UNAVAILABLE,
    /** The certificate, cluster name or feature level is wrong, or the request is invalid. */
    REFUSED,
    /** The entries have been compacted, so the log archive has a gap and needs a new checkpoint. */
    COMPACTED,
    /** The cluster has removed the group, or never had it. */
    NO_SUCH_GROUP,
    /** The node has released the checkpoint, as after a restart. The caller must take a new one. */
    CHECKPOINT_LOST,
    /** Another writer holds the lease on the backup location. */
    LEASE_TAKEN,
    /** Another writer has held the lease since the caller acquired it. The caller must stop. */
    LEASE_LOST
  }

  private final Reason reason;

  public SourceException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
