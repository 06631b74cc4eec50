package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.admission.Presence;

/**
 * The per-connection state of the lanes, the queues in which jobs (Redis commands or MULTI blocks)
 * are batched and executed. The lanes may run on a different thread than the connection, so the
 * connection's event loop writes only the volatile fields.
 */
public final class JobSource {
  /**
   * Binds the connection to a lane for as long as it has jobs there. An assignment can also bind a
   * key to a lane; the empty key name means that this one is for a connection.
   */
  final Lane.Assignment assignment = new Lane.Assignment(ByteString.EMPTY);

  /**
   * The sequence number of the connection's latest command that failed in a way that makes the
   * client resend its pipeline. The later commands of that pipeline must not run, because they
   * would take effect before the failed command, and then a second time when they are resent.
   */
  volatile long refusedCommand;

  /**
   * Whether CLIENT TRACKING is enabled, so that job results list the keys that were read and
   * changed.
   */
  boolean tracksKeys;

  /**
   * The ID that tags the connection's writes for CLIENT TRACKING NOLOOP, or 0 if writes are not
   * tagged.
   */
  long noLoopId;

  /**
   * Whether this source submits the background jobs that remove expired hash fields, and has no
   * client.
   */
  boolean reclaimsExpiredFields;

  /**
   * The bytes that the connection's received commands have reserved in the account of large
   * commands.
   */
  public volatile long largeInputBytes;

  /** The user or address that takes turns with others while the cluster is busy. */
  public volatile String caller = "";

  /** Whether the connection has had many jobs at once, and has not been idle since. */
  boolean hasLongPipeline;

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

  Presence presence() {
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
