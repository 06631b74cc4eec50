package dev.flotilla.raft.log;

import org.jspecify.annotations.Nullable;

/** The types of records in the write-ahead log. The codes on disk never change their meaning. */
enum RecordType {
  /** A Raft entry of a group, which replaces any existing entries from its index on. */
  ENTRY(1),
  /** Term and vote of a group; the vote is in the index field. */
  HARD_STATE(2),
  /** Creates a group with an empty log at a given base. */
  CREATE(3),
  /** Advances a group's base, dropping the entries up to it. */
  COMPACT(4),
  /** Empties a group's log and sets a new base. */
  RESET(5),
  /** Removes a group and its log. */
  REMOVE(6),
  /** First record of a segment; the index field counts the CHECKPOINT_GROUP records that follow. */
  CHECKPOINT(7),
  /** A group's base, hard state and last index at the start of the segment. */
  CHECKPOINT_GROUP(8);

  private static final RecordType[] BY_CODE = new RecordType[9];

  static {
    for (RecordType type : values()) {
      BY_CODE[type.code] = type;
    }
  }

  private final byte code;

  RecordType(int code) {
    this.code = (byte) code;
  }

  byte code() {
    return code;
  }

  static @Nullable RecordType of(byte code) {
    return code > 0 && code < BY_CODE.length ? BY_CODE[code] : null;
  }
}
