package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import java.util.List;

/** A connection as the lanes see it. */
public final class JobSource {
  /** Writes to the audit log. */
  @FunctionalInterface
  public interface Auditor {
    /**
     * @param keys that the command has used without naming them
     * @return false if the command must not take effect, because the log cannot be written
     */
    boolean audit(CommandSpec command, List<ByteString> keys);
  }

  final Lanes.Seat seat = new Lanes.Seat();
  final Auditor auditor;

  /** The router reads it on other threads. */
  private volatile boolean inputEnded;

  /** Whether its jobs tell which keys they read and change. */
  boolean tracks;

  /** Marks its changes, so that it can tell them from those of others; 0 = it need not. */
  long origin;

  public JobSource(Auditor auditor) {
    this.auditor = auditor;
  }

  public boolean tracksKeys() {
    return tracks;
  }

  public void setTracking(boolean on, long mark) {
    tracks = on;
    origin = mark;
  }

  /** No further command will come, so the client may have gone. */
  public void endInput() {
    inputEnded = true;
  }

  public boolean hasEndedInput() {
    return inputEnded;
  }
}
