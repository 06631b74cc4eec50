package dev.flotilla.control.source;

import java.io.IOException;

/** A call of a {@link ClusterSource} has failed. The message is a sentence for an operator. */
public final class SourceException extends IOException {
  private static final long serialVersionUID = 1L;

  public enum Reason {
    /** No node could answer in time. A later call may succeed. */
    UNAVAILABLE,
    /** The certificate, the cluster's name or level, or the request is wrong. */
    REFUSED,
    /** The entries are gone, so the archive has a gap and needs a new checkpoint. */
    COMPACTED,
    /** The cluster has removed the group, or never had it. */
    NO_SUCH_GROUP,
    /** The node has released the checkpoint, as after a restart. Take a new one. */
    CHECKPOINT_LOST,
    /** Another writer has the lease. */
    LEASE_TAKEN,
    /** Another writer has had the lease since the caller took it. The caller must stop writing. */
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
