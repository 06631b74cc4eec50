package dev.flotilla.redis.view;

import java.util.Locale;

/**
 * The event types of Redis keyspace notifications. Balancers exchange the ordinals, so new
 * constants must be added at the end.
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

  /** Returns the letter that enables this event in {@code notify-keyspace-events}. */
  public char flag() {
    return flag;
  }

  /** Returns whether the event concerns keys of any type, such as {@code del} or {@code expire}. */
  public boolean isGeneric() {
    return flag == 'g';
  }

  /** Returns the event's name in Redis. */
  public String text() {
    return name().toLowerCase(Locale.ROOT).replace("xgroup_", "xgroup-");
  }

  /** Returns whether the event removes elements, and so also applies to a key that it empties. */
  public boolean removesElements() {
    return switch (this) {
      case LPOP, RPOP, LREM, LTRIM, HDEL, SREM, SPOP -> true;
      case ZREM, ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX, ZPOPMIN, ZPOPMAX -> true;
      default -> false;
    };
  }
}
