package dev.flotilla.redis.view;

import java.util.Locale;

/**
 * What a keyspace notification says has happened to a key. Balancers send each other the ordinals,
 * so a new event goes to the end.
 */
public enum KeyEvent {
  DEL('g'),
  EXPIRE('g'),
  PERSIST('g'),
  RENAME_FROM('g'),
  RENAME_TO('g'),
  MOVE_FROM('g'),
  MOVE_TO('g'),
  COPY_TO('g'),
  RESTORE('g'),
  EXPIRED('x'),
  EVICTED('e'),
  NEW('n'),
  SET('$'),
  SETRANGE('$'),
  INCRBY('$'),
  INCRBYFLOAT('$'),
  APPEND('$'),
  SETBIT('$'),
  PFADD('$'),
  LPUSH('l'),
  RPUSH('l'),
  LPOP('l'),
  RPOP('l'),
  LINSERT('l'),
  LSET('l'),
  LREM('l'),
  LTRIM('l'),
  SORTSTORE('l'),
  HSET('h'),
  HINCRBY('h'),
  HINCRBYFLOAT('h'),
  HDEL('h'),
  SADD('s'),
  SREM('s'),
  SPOP('s'),
  SINTERSTORE('s'),
  SUNIONSTORE('s'),
  SDIFFSTORE('s'),
  ZADD('z'),
  ZINCR('z'),
  ZREM('z'),
  ZREMRANGEBYRANK('z'),
  ZREMRANGEBYSCORE('z'),
  ZREMRANGEBYLEX('z'),
  ZPOPMIN('z'),
  ZPOPMAX('z'),
  ZINTERSTORE('z'),
  ZUNIONSTORE('z'),
  ZDIFFSTORE('z'),
  ZRANGESTORE('z'),
  GEORADIUSSTORE('z'),
  GEOSEARCHSTORE('z'),
  XADD('t'),
  XTRIM('t'),
  XDEL('t'),
  XSETID('t'),
  XGROUP_CREATE('t'),
  XGROUP_SETID('t'),
  XGROUP_DESTROY('t'),
  XGROUP_CREATECONSUMER('t'),
  XGROUP_DELCONSUMER('t'),
  HEXPIRE('h'),
  HPERSIST('h'),
  HEXPIRED('h');

  private final char flag;

  KeyEvent(char flag) {
    this.flag = flag;
  }

  /** The letter of {@code notify-keyspace-events} that asks for it. */
  public char flag() {
    return flag;
  }

  /** As Redis spells it. */
  public String text() {
    return name().toLowerCase(Locale.ROOT).replace("xgroup_", "xgroup-");
  }

  /** Whether it takes elements out of its key, and so happens also to one that is then gone. */
  public boolean takesElements() {
    return switch (this) {
      case LPOP, RPOP, LREM, LTRIM, HDEL, SREM, SPOP -> true;
      case ZREM, ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX, ZPOPMIN, ZPOPMAX -> true;
      default -> false;
    };
  }
}
