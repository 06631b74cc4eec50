package dev.flotilla.redis.resp;

/** The version of the Redis protocol that a connection or a script uses. */
public enum RespVersion {
  RESP2(2),
  RESP3(3);

  private final int number;

  RespVersion(int number) {
    this.number = number;
  }

  /** Returns the version number as used by HELLO. */
  public int number() {
    return number;
  }
}
