package dev.flotilla.redis.resp;

/** The version of the protocol that a connection or a script speaks. */
public enum RespVersion {
  RESP2(2),
  RESP3(3);

  private final int number;

  RespVersion(int number) {
    this.number = number;
  }

  /** The number by which HELLO names this version. */
  public int number() {
    return number;
  }
}
