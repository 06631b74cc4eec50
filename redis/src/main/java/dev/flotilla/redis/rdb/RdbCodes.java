package dev.flotilla.redis.rdb;

/** The byte before each record of a file. Those of values begin a payload too. */
final class RdbCodes {
  static final int STRING = 0;
  static final int LIST = 1;
  static final int SET = 2;
  static final int ZSET_WITH_TEXT = 3;
  static final int HASH = 4;
  static final int ZSET = 5;
  static final int MODULE = 7;
  static final int HASH_ZIPMAP = 9;
  static final int LIST_ZIPLIST = 10;
  static final int SET_INTSET = 11;
  static final int ZSET_ZIPLIST = 12;
  static final int HASH_ZIPLIST = 13;
  static final int LIST_ZIPLISTS = 14;
  static final int STREAM = 15;
  static final int HASH_LISTPACK = 16;
  static final int ZSET_LISTPACK = 17;
  static final int LIST_LISTPACKS = 18;
  static final int STREAM_WITH_COUNTS = 19;
  static final int SET_LISTPACK = 20;
  static final int STREAM_WITH_ACTIVE_TIMES = 21;

  /** Valkey's only. */
  static final int HASH_WITH_DEADLINES = 22;

  // Redis's only.
  static final int HASH_WITH_EXPIRY = 24;
  static final int HASH_LISTPACK_WITH_EXPIRY = 25;
  static final int STREAM_WITH_PRODUCERS = 26;
  static final int STREAM_WITH_RETURNS = 27;
  static final int ARRAY = 28;
  static final int HASH_LISTPACK_OF_TEMPLATE = 30;
  static final int HASH_OF_TEMPLATE = 32;
  static final int TEMPLATE = 242;

  // Redis Enterprise writes these two before a key, each with one number that is not data.
  static final int ENTERPRISE_RAM_LRU = 107;
  static final int ENTERPRISE_HINT = 121;

  /** In Valkey, slots that are on their way to the node. */
  static final int KEY_METADATA = 243;

  static final int SLOT_SIZES = 244;
  static final int MODULE_DATA = 247;
  static final int IDLE_TIME = 248;
  static final int FREQUENCY = 249;
  static final int AUX = 250;
  static final int DATABASE_SIZES = 251;
  static final int EXPIRY_MILLIS = 252;
  static final int EXPIRY_SECONDS = 253;
  static final int DATABASE = 254;
  static final int END = 255;

  private RdbCodes() {}
}
