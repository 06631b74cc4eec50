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
  static final int ZSET = 3;

  static final int HASH = 4;

  /** A sorted set with binary scores. */
  static final int ZSET_2 = 5;

  static final int MODULE_2 = 7;
  static final int HASH_ZIPMAP = 9;
  static final int LIST_ZIPLIST = 10;
  static final int SET_INTSET = 11;
  static final int ZSET_ZIPLIST = 12;
  static final int HASH_ZIPLIST = 13;
  static final int LIST_QUICKLIST = 14;
  static final int STREAM_LISTPACKS = 15;
  static final int HASH_LISTPACK = 16;
  static final int ZSET_LISTPACK = 17;
  static final int LIST_QUICKLIST_2 = 18;

  /** A stream that also stores its first ID, its largest deleted ID, and entry counters. */
  static final int STREAM_LISTPACKS_2 = 19;

  static final int SET_LISTPACK = 20;

  /** A stream that also stores the active time of each consumer. */
  static final int STREAM_LISTPACKS_3 = 21;

  /** A hash with expiring fields, in Valkey's encoding. */
  static final int HASH_2 = 22;

  // The following codes exist in Redis but not in Valkey.
  static final int HASH_METADATA = 24;

  /** A hash with expiring fields, like {@link #HASH_METADATA}, but encoded as a listpack. */
  static final int HASH_LISTPACK_EX = 25;

  /** A stream that also stores the state of idempotent producers. */
  static final int STREAM_LISTPACKS_4 = 26;

  /** A stream that also stores the pending entries released by XNACK. */
  static final int STREAM_LISTPACKS_5 = 27;

  static final int ARRAY = 28;

  // A template hash stores its field names apart from its values. DUMP includes the names, whereas
  // the REF types of a file refer to a HASH_TEMPLATE.
  static final int HASH_TMPL_LP = 29;
  static final int HASH_TMPL_LP_REF = 30;
  static final int HASH_TMPL_ARRAY = 31;
  static final int HASH_TMPL_ARRAY_REF = 32;

  /** Defines a list of field names that several hashes share. */
  static final int HASH_TEMPLATE = 242;

  // Redis Enterprise writes these two opcodes before a key. Each is followed by one number, which
  // is not part of the data.
  static final int ENTERPRISE_RAM_LRU = 107;
  static final int ENTERPRISE_HINT = 121;

  /** Module metadata for the next key. Valkey uses this opcode for slots being imported. */
  static final int KEY_META = 243;

  static final int SLOT_INFO = 244;
  static final int MODULE_AUX = 247;
  static final int IDLE = 248;
  static final int FREQ = 249;
  static final int AUX = 250;
  static final int RESIZEDB = 251;
  static final int EXPIRETIME_MS = 252;
  static final int EXPIRETIME = 253;
  static final int SELECTDB = 254;
  static final int EOF = 255;

  private RdbCodes() {}
}
