package dev.flotilla.common.operation;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Splice;
import java.util.ArrayList;
import java.util.List;

/**
 * The metadata of each operation that a {@link Command} can carry: its key, required permissions,
 * size and feature level.
 *
 * <p>The constants from {@code PREPARE} to {@code ABORT} are the steps of two-phase commit. There,
 * {@code getPart()} is one group's share of the transaction, whose {@code large} flag requests a
 * higher size limit. The {@code large} flag of a commit itself marks a transaction that uses {@link
 * #LARGE_STEP}.
 */
public enum CommandOperation implements Operation<Command> {
  PUT("put", true) {
    @Override
    public ByteString key(Command command) {
      return command.getPut().getKey();
    }

    @Override
    public boolean createsKey() {
      return true;
    }

    @Override
    public Condition condition(Command command) {
      return command.getPut().getCondition();
    }

    @Override
    public int valueBytes(Command command) {
      return command.getPut().getValue().size();
    }

    @Override
    public int level(Command command) {
      boolean isNew = command.getPut().hasUpload() || ValueLimits.isPatch(command.getPut());
      return isNew ? Levels.V0_8 : super.level(command);
    }

    @Override
    boolean revealsState(Command command) {
      // A patch fails if the stored string is longer.
      return ValueLimits.isPatch(command.getPut()) || super.revealsState(command);
    }

    @Override
    public int budgetBytes(Command command) {
      return bytes(command);
    }

    @Override
    int partBytes(Command command) {
      int bytes = 0;
      for (int i = 0; i < command.getPut().getEditsCount(); i++) {
        bytes += bytesOf(command.getPut().getEdits(i));
      }
      for (int i = 0; i < command.getPut().getPatchesCount(); i++) {
        bytes += TxnLimits.PART_OVERHEAD_BYTES + command.getPut().getPatches(i).getContent().size();
      }
      return bytes;
    }
  },

  DELETE("delete", true) {
    @Override
    public ByteString key(Command command) {
      return command.getDelete().getKey();
    }

    @Override
    public Condition condition(Command command) {
      return command.getDelete().getCondition();
    }

    @Override
    public boolean returnsValue(Command command) {
      return command.getDelete().getReturnValue();
    }
  },

  /** Adds a number to a counter. */
  ADD("add", true) {
    @Override
    public ByteString key(Command command) {
      return command.getAdd().getKey();
    }

    @Override
    public boolean createsKey() {
      return true;
    }

    @Override
    public Condition condition(Command command) {
      return command.getAdd().getCondition();
    }

    @Override
    public int level(Command command) {
      return command.getAdd().getStrict() ? Levels.V0_8 : super.level(command);
    }

    @Override
    boolean revealsState(Command command) {
      return true; // The result contains the counter's new value.
    }
  },

  /** Changes only a key's TTL. */
  TOUCH("touch", true) {
    @Override
    public ByteString key(Command command) {
      return command.getTouch().getKey();
    }

    @Override
    public Condition condition(Command command) {
      return command.getTouch().getCondition();
    }

    @Override
    public boolean returnsValue(Command command) {
      return command.getTouch().getReturnValue();
    }
  },

  /** Marks an absent key, so that a later condition can tell whether it has been created since. */
  MARK_ABSENT("mark", true) {
    @Override
    public ByteString key(Command command) {
      return command.getMarkAbsent().getKey();
    }

    @Override
    boolean revealsState(Command command) {
      return true;
    }
  },

  /** Tests a condition on a key within a transaction. */
  CHECK("check", false) {
    @Override
    public ByteString key(Command command) {
      return command.getCheck().getKey();
    }

    @Override
    public Condition condition(Command command) {
      return command.getCheck().getCondition();
    }
  },

  READ("get", false) {
    @Override
    public ByteString key(Command command) {
      return command.getRead().getKey();
    }

    @Override
    public Condition condition(Command command) {
      return command.getRead().getCondition();
    }

    @Override
    public boolean returnsValue(Command command) {
      return true;
    }

    @Override
    public int level(Command command) {
      return command.getRead().getStringPages() ? Levels.V0_8 : super.level(command);
    }

    @Override
    int partBytes(Command command) {
      return command.getRead().getPartsCount() * TxnLimits.PART_OVERHEAD_BYTES;
    }
  },

  BATCH("batch", false) {
    @Override
    public List<Command> nestedCommands(Command command) {
      return command.getBatch().getCommandsList();
    }
  },

  PREPARE("prepare", false) {
    @Override
    public List<Command> nestedCommands(Command command) {
      return command.getPrepare().getPart().getOpsList();
    }

    @Override
    public int level(Command command) {
      return command.getPrepare().getOneRecord() ? Levels.V0_8 : super.level(command);
    }
  },

  COMMIT("commit", false) {
    @Override
    public List<Command> nestedCommands(Command command) {
      return command.getCommit().getPart().getOpsList();
    }
  },

  /** A step before the commit of a large transaction, which does not fit into one log entry. */
  LARGE_STEP("large_step", false) {
    @Override
    public List<Command> nestedCommands(Command command) {
      return command.getLargeStep().getOpsList();
    }
  },

  /** Locks whole Redis databases for a flush. */
  PREPARE_FLUSH("prepare_flush", /* singleKey= */ false),

  /** Takes, renews or releases a lock on the keys that match some patterns. */
  RANGE_STEP("range_step", /* singleKey= */ false) {
    @Override
    public int level(Command command) {
      return Levels.V0_8;
    }
  },

  /** Releases a transaction's locks, and applies or discards its writes. */
  RESOLVE("resolve", /* singleKey= */ false),

  /** Deletes the commit decisions of transactions whose locks have all been released. */
  FORGET("forget", /* singleKey= */ false),

  ABORT("abort", /* singleKey= */ false),

  /**
   * Advances the replicated clock, by which keys expire. Clients send a tick as a probe, because it
   * changes no key and proves that the group accepts writes.
   */
  TICK("probe", /* singleKey= */ false),

  /** Takes, renews or releases the storage snapshot of an export. */
  PIN("pin", /* singleKey= */ false) {
    @Override
    public int level(Command command) {
      return Levels.V0_8;
    }

    @Override
    public List<KeyRangeAccess> keyAccesses(Command command) {
      KeyInterval keys = KeyInterval.ofPrefix(command.getPin().getPrefix());
      return List.of(new KeyRangeAccess(keys, /* reads= */ true, /* writes= */ false));
    }
  },
  /** Raises slots' revisions for an import, as a put with a restored revision does for one. */
  RAISE_REVISIONS("raise_revisions", /* singleKey= */ false) {
    @Override
    public int level(Command command) {
      return Levels.V0_8;
    }
  },
  /** Sets the slots that the group owns. */
  ASSIGN_SLOTS("assign_slots", /* singleKey= */ false),

  /** Raises the group's maximum value size. */
  RAISE_VALUE_LIMIT("raise_value_limit", /* singleKey= */ false),

  /** A missing operation, or an operation of a later version. */
  UNKNOWN("unknown", /* singleKey= */ false);

  private final String label;

  /** Whether the operation writes one key, by which it is routed. */
  private final boolean singleKey;

  CommandOperation(String label, boolean singleKey) {
    this.label = label;
    this.singleKey = singleKey;
  }

  public static CommandOperation of(Command command) {
    return switch (command.getOpCase()) {
      case PUT -> PUT;
      case DELETE -> DELETE;
      case ADD -> ADD;
      case TOUCH -> TOUCH;
      case MARK_ABSENT -> MARK_ABSENT;
      case CHECK -> CHECK;
      case READ -> READ;
      case BATCH -> BATCH;
      case PREPARE -> PREPARE;
      case COMMIT -> COMMIT;
      case LARGE_STEP -> LARGE_STEP;
      case PREPARE_FLUSH -> PREPARE_FLUSH;
      case RANGE_STEP -> RANGE_STEP;
      case RESOLVE -> RESOLVE;
      case FORGET -> FORGET;
      case ABORT -> ABORT;
      case TICK -> TICK;
      case PIN -> PIN;
      case RAISE_REVISIONS -> RAISE_REVISIONS;
      case ASSIGN_SLOTS -> ASSIGN_SLOTS;
      case RAISE_VALUE_LIMIT -> RAISE_VALUE_LIMIT;
      case OP_NOT_SET -> UNKNOWN;
    };
  }

  /** Returns the feature level that an encoded command needs, or 0 if it is malformed. */
  public static int levelOf(ByteString bytes) {
    try {
      Command command = Command.parseFrom(bytes);
      return of(command).level(command);
    } catch (InvalidProtocolBufferException e) {
      return 0;
    }
  }

  @Override
  public String label() {
    return label;
  }

  @Override
  public int level(Command command) {
    int needed = usesMarks(command) ? Levels.V0_8 : Levels.MINIMUM;
    List<Command> nested = nestedCommands(command);
    for (int i = 0; i < nested.size(); i++) {
      CommandOperation operation = of(nested.get(i));
      // An operation that transactions forbid needs no level: every version skips or rejects it.
      if (operation.isAllowedInTransaction()) {
        needed = Math.max(needed, operation.level(nested.get(i)));
      }
    }
    return needed;
  }

  private boolean usesMarks(Command command) {
    return this == MARK_ABSENT
        || condition(command).getAbsentSince() != 0
        || command.getDelete().getAfterCreation()
        || command.getRead().getWithAbsentSince();
  }

  @Override
  public boolean isSingleKey() {
    return singleKey;
  }

  @Override
  public ByteString key(Command command) {
    return ByteString.EMPTY;
  }

  /** Returns the precondition on the key, which is the default instance if there is none. */
  public Condition condition(Command command) {
    return Condition.getDefaultInstance();
  }

  /** Returns whether the operation creates its key if the key is absent. */
  public boolean createsKey() {
    return false;
  }

  /** Returns whether the command requests the key's value in its result. */
  public boolean returnsValue(Command command) {
    return false;
  }

  /**
   * Returns whether the command is allowed in a batch. Commands that return values are not, because
   * the batch's response is stored for retries and must stay small.
   */
  public final boolean isAllowedInBatch(Command command) {
    return singleKey && !returnsValue(command) && !command.getPut().hasUpload();
  }

  /** Returns whether the operation itself writes a key, and not through nested commands. */
  public final boolean isWrite() {
    return singleKey;
  }

  /** Returns whether the operation is allowed in a transaction. */
  public final boolean isAllowedInTransaction() {
    return singleKey || isReadOnly();
  }

  /** Returns whether the operation only reads one key, as occurs only in transactions. */
  public final boolean isReadOnly() {
    return this == CHECK || this == READ;
  }

  public final boolean changesOnlyExpiry() {
    return this == TOUCH;
  }

  /** Returns the operations nested in a batch or in a transaction step. */
  public List<Command> nestedCommands(Command command) {
    return List.of();
  }

  /** Returns the accessed keys. A write also counts as a read if its result reveals the state. */
  @Override
  public List<KeyRangeAccess> keyAccesses(Command command) {
    return isAllowedInTransaction()
        ? List.of(
            new KeyRangeAccess(
                KeyInterval.ofKey(key(command)), !singleKey || revealsState(command), singleKey))
        : keyAccessesOfAll(nestedCommands(command));
  }

  /** Returns the key accesses for which the caller of these operations needs permissions. */
  public static List<KeyRangeAccess> keyAccessesOfAll(List<Command> commands) {
    List<KeyRangeAccess> accesses = new ArrayList<>();
    for (Command command : commands) {
      accesses.addAll(of(command).keyAccesses(command));
    }
    return accesses;
  }

  boolean revealsState(Command command) {
    return returnsValue(command)
        || condition(command).getTestCase() != Condition.TestCase.TEST_NOT_SET;
  }

  /** Returns the size of the value that the command carries. */
  public int valueBytes(Command command) {
    return 0;
  }

  /** Returns the size charged for the parts that the command edits or requests. */
  int partBytes(Command command) {
    return 0;
  }

  /** Returns the size that an edit adds to its put. */
  public static int bytesOf(PartEdit edit) {
    int bytes = TxnLimits.PART_OVERHEAD_BYTES + edit.getContent().size();
    for (Splice splice : edit.getSplicesList()) {
      bytes += TxnLimits.PART_OVERHEAD_BYTES + splice.getInsert().size();
    }
    return bytes;
  }

  /** Returns the total size of the command's keys, values, parts and note. */
  public int bytes(Command command) {
    return key(command).size()
        + valueBytes(command)
        + partBytes(command)
        + command.getNote().size()
        + bytesOfAll(nestedCommands(command));
  }

  /** Returns the total size of the given operations. */
  public static int bytesOfAll(List<Command> commands) {
    int bytes = 0;
    for (int i = 0; i < commands.size(); i++) {
      bytes += of(commands.get(i)).bytes(commands.get(i));
    }
    return bytes;
  }

  /**
   * Returns the size charged against a limit of bytes in flight. Commands that carry only a key are
   * not charged, because the limit on their number suffices.
   */
  public int budgetBytes(Command command) {
    return bytesOfAll(nestedCommands(command));
  }
}
