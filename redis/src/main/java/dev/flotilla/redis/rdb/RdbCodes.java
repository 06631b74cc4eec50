package dev.flotilla.redis.rdb;

/**
 * The value types and opcodes that introduce each record of an RDB file. A DUMP payload also begins
 * with a value type. The names follow Redis's {@code rdb.h}, without the prefixes {@code RDB_TYPE_}
 * and {@code RDB_OPCODE_}.
 */
final class RdbCodes {
  static final int STRING = 0;
  static final int LIST = 1;
  static final int SET = 2;

  /** A sorted set with scores as text. */
  static final int ZSET_WITH_TEXT = 3;

  static final int HASH = 4;

  /** A sorted set with binary scores. */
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

  /** A stream that also stores its first ID, its largest deleted ID, and entry counters. */
  static final int STREAM_WITH_COUNTS = 19;

  static final int SET_LISTPACK = 20;

  /** A stream that also stores the active time of each consumer. */
  static final int STREAM_WITH_ACTIVE_TIMES = 21;

  /** A hash with expiring fields, in Valkey's encoding. */
  static final int HASH_WITH_DEADLINES = 22;

  // The following codes exist in Redis but not in Valkey.
  static final int HASH_WITH_EXPIRY = 24;

  /** A hash with expiring fields, like {@link #HASH_WITH_EXPIRY}, but encoded as a listpack. */
  static final int HASH_LISTPACK_WITH_EXPIRY = 25;

  /** A stream that also stores the state of idempotent producers. */
  static final int STREAM_WITH_PRODUCERS = 26;

  /** A stream that also stores the pending entries released by XNACK. */
  static final int STREAM_WITH_RETURNS = 27;

  static final int ARRAY = 28;
  static final int HASH_LISTPACK_OF_TEMPLATE = 30;
  static final int HASH_OF_TEMPLATE = 32;

  /** Defines a list of field names, to which hashes of the two preceding types refer. */
  static final int TEMPLATE = 242;

  // Redis Enterprise writes these two opcodes before a key. Each is followed by one number, which
  // is not part of the data.
  static final int ENTERPRISE_RAM_LRU = 107;
  static final int ENTERPRISE_HINT = 121;

  /**
   * Module metadata for the next key. Valkey uses this opcode for slots that are being imported.
   */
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
