package dev.flotilla.redis.job;

import com.google.protobuf.ByteString;
import dev.flotilla.common.admission.Presence;

/**
 * The per-connection state of the {@linkplain dev.flotilla.redis.lane lanes}. They may run on a
 * different thread than the connection, so the connection's event loop writes only the volatile
 * fields.
 */
public final class JobSource {
  /** Binds the connection to a lane for as long as it has jobs there. */
  public final Assignment assignment = new Assignment(ByteString.EMPTY);

  /** The sequence number of the latest refused command; see {@link Job#inPipeline}. */
  volatile long refusedCommand;

  /** Whether CLIENT TRACKING is enabled, so that results list the keys read and changed. */
  public boolean tracksKeys;

  /** The ID that tags the connection's writes for CLIENT TRACKING NOLOOP, or 0 if none does. */
  public long noLoopId;

  /** Whether this source is the {@code FieldReclaimer}'s, and has no client. */
  public boolean reclaimsExpiredFields;

  /** The bytes that the received commands have reserved in the account of large commands. */
  public volatile long largeInputBytes;

  /** The user or address that takes turns with others while the cluster is busy. */
  public volatile String caller = "";

  /** Whether the connection has had many jobs at once, and has not been idle since. */
  public boolean hasLongPipeline;

  /** Whether the last batch with a job of the connection has stalled, as the next one may. */
  public boolean hadStalledBatch;

  private volatile Presence presence = Presence.WAITING;
  private volatile boolean closed;

  public void setTracking(boolean enabled, long originId) {
    tracksKeys = enabled;
    noLoopId = originId;
  }

  /** Records that no further command will arrive, so the client may have disconnected. */
  public void endInput(Presence how) {
    presence = hasEndedInput() ? presence : how;
  }

  public Presence presence() {
    return presence;
  }

  public boolean hasEndedInput() {
    return presence != Presence.WAITING;
  }

  public void close() {
    endInput(Presence.SENT_AND_CLOSED);
    closed = true;
  }

  public boolean isClosed() {
    return closed;
  }
}
