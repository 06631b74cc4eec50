package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;

/** A connection as the lanes see it. The connection's loop sets only volatile fields. */
public final class JobSource {
  final Lane.Assignment assignment = new Lane.Assignment(ByteString.EMPTY);

  /** The number of the first refused command in the latest pipeline that had one. */
  volatile long refusedCommand;

  /** Whether the results of its jobs list the keys that they read and change. */
  boolean tracksKeys;

  /** Marks the connection's changes for CLIENT TRACKING NOLOOP; 0 = no mark. */
  long origin;

  /** True for the jobs that remove expired fields, which have no client. */
  boolean isReclaimer;

  /** The part of the memory for large jobs that the connection's commands take already. */
  public volatile long largeInputBytes;

  private volatile boolean inputEnded;
  private volatile boolean closed;

  public void setTracking(boolean on, long mark) {
    tracksKeys = on;
    origin = mark;
  }

  /** Notes that no further command will come, so the client may have gone. */
  public void endInput() {
    inputEnded = true;
  }

  public boolean hasEndedInput() {
    return inputEnded;
  }

  public void close() {
    inputEnded = true;
    closed = true;
  }

  public boolean isClosed() {
    return closed;
  }
}
