package dev.flotilla.proto.operation;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Splice;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.range.KeyInterval;
import java.util.ArrayList;
import java.util.List;

/** The operations of a {@link Command}. */
public enum CommandOperation implements Operation<Command> {
  PUT("put", Levels.V0_1, true) {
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
    public int budgetBytes(Command command) {
      return bytes(command);
    }

    @Override
    public int level(Command command) {
      Put put = command.getPut();
      if (FieldExpiry.of(put.getType(), put.getValue()) != null) {
        return Levels.V0_6;
      }
      return put.getKeepTtl()
              || put.getTypeValue() != 0
              || put.getExpiresAtMillis() != 0
              || put.getKeepParts()
              || put.getEditsCount() > 0
          ? Math.max(Levels.V0_4, super.level(command))
          : super.level(command);
    }

    @Override
    int partBytes(Command command) {
      int bytes = 0;
      for (int i = 0; i < command.getPut().getEditsCount(); i++) {
        bytes += bytesOf(command.getPut().getEdits(i));
      }
      return bytes;
    }
  },

  DELETE("delete", Levels.V0_1, true) {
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

  ADD("add", Levels.V0_1, true) {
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
    boolean revealsState(Command command) {
      return true; // the sum
    }

    @Override
    public int level(Command command) {
      return Math.max(command.getAdd().hasCondition() ? Levels.V0_4 : 0, super.level(command));
    }
  },

  TOUCH("touch", Levels.V0_1, true) {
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

    @Override
    public int level(Command command) {
      return Math.max(
          command.getTouch().getExpiresAtMillis() != 0 ? Levels.V0_4 : 0, super.level(command));
    }
  },

  CHECK("check", Levels.V0_4, false) {
    @Override
    public ByteString key(Command command) {
      return command.getCheck().getKey();
    }

    @Override
    public Condition condition(Command command) {
      return command.getCheck().getCondition();
    }
  },

  READ("get", Levels.V0_4, false) {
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
      // In the log, an older replica would count the whole value against the answer's limit.
      return command.getRead().getMaxStringBytes() != 0 ? Levels.V0_5 : super.level(command);
    }

    @Override
    int partBytes(Command command) {
      return command.getRead().getPartsCount() * TxnLimits.PART_OVERHEAD_BYTES;
    }
  },

  BATCH("batch", Levels.V0_3, false) {
    @Override
    public List<Command> inner(Command command) {
      return command.getBatch().getCommandsList();
    }
  },

  PREPARE("prepare", Levels.V0_4, false) {
    @Override
    public List<Command> inner(Command command) {
      return command.getPrepare().getPart().getOpsList();
    }

    @Override
    public int level(Command command) {
      return Math.max(
          command.getPrepare().getPart().getLarge() ? Levels.V0_5 : 0, super.level(command));
    }
  },

  COMMIT("commit", Levels.V0_4, false) {
    @Override
    public List<Command> inner(Command command) {
      return command.getCommit().getPart().getOpsList();
    }

    @Override
    public int level(Command command) {
      if (command.getCommit().getLarge()) {
        return Levels.V0_6;
      }
      return Math.max(
          command.getCommit().getPart().getLarge() ? Levels.V0_5 : 0, super.level(command));
    }
  },

  LARGE_STEP("large_step", Levels.V0_6, false) {
    @Override
    public List<Command> inner(Command command) {
      return command.getLargeStep().getOpsList();
    }
  },

  RESOLVE("resolve", Levels.V0_4, false),

  FORGET("forget", Levels.V0_4, false),

  ABORT("abort", Levels.V0_4, false),

  /** A client sends it as a probe: it changes no key, and proves that the group accepts writes. */
  TICK("probe", Levels.V0_1, false),

  ASSIGN_SLOTS("assign_slots", Levels.V0_1, false),

  RAISE_VALUE_LIMIT("raise_value_limit", Levels.V0_5, false),

  /** None, or one of a later version. */
  UNKNOWN("unknown", Integer.MAX_VALUE, false);

  private final String text;
  private final int level;
  private final boolean onKey;

  CommandOperation(String text, int level, boolean onKey) {
    this.text = text;
    this.level = level;
    this.onKey = onKey;
  }

  public static CommandOperation of(Command command) {
    return switch (command.getOpCase()) {
      case PUT -> PUT;
      case DELETE -> DELETE;
      case ADD -> ADD;
      case TOUCH -> TOUCH;
      case CHECK -> CHECK;
      case READ -> READ;
      case BATCH -> BATCH;
      case PREPARE -> PREPARE;
      case COMMIT -> COMMIT;
      case LARGE_STEP -> LARGE_STEP;
      case RESOLVE -> RESOLVE;
      case FORGET -> FORGET;
      case ABORT -> ABORT;
      case TICK -> TICK;
      case ASSIGN_SLOTS -> ASSIGN_SLOTS;
      case RAISE_VALUE_LIMIT -> RAISE_VALUE_LIMIT;
      case OP_NOT_SET -> UNKNOWN;
    };
  }

  /** The level of an encoded command; 0 for one that every release refuses. */
  public static int levelOf(ByteString bytes) {
    try {
      Command command = Command.parseFrom(bytes);
      CommandOperation operation = of(command);
      return operation == UNKNOWN ? 0 : operation.level(command);
    } catch (InvalidProtocolBufferException e) {
      return 0;
    }
  }

  @Override
  public String text() {
    return text;
  }

  @Override
  public int level() {
    return level;
  }

  @Override
  public int level(Command command) {
    if (!command.getNote().isEmpty()) {
      return Math.max(Levels.V0_5, level);
    }
    int needed = condition(command).hasChangeRevisionIs() ? Levels.V0_4 : level;
    List<Command> inner = inner(command);
    for (int i = 0; i < inner.size(); i++) {
      CommandOperation operation = of(inner.get(i));
      // Every version skips or refuses the others.
      if (operation.fitsTransaction()) {
        needed = Math.max(needed, operation.level(inner.get(i)));
      }
    }
    return needed;
  }

  @Override
  public boolean isOnKey() {
    return onKey;
  }

  @Override
  public ByteString key(Command command) {
    return ByteString.EMPTY;
  }

  /** What the key must be like for the write to take effect. Without a test, it always does. */
  public Condition condition(Command command) {
    return Condition.getDefaultInstance();
  }

  /** Whether it creates its key if that is absent. */
  public boolean createsKey() {
    return false;
  }

  /** Whether the command asks for the key's value in its result. */
  public boolean returnsValue(Command command) {
    return false;
  }

  /** Whether it may be a write of a batch. Values would make a batch's stored answer large. */
  public final boolean fitsBatch(Command command) {
    return onKey && !returnsValue(command);
  }

  /** Whether it may be an operation of a transaction. */
  public final boolean fitsTransaction() {
    return onKey || onlyReads();
  }

  /** Whether it names one key and never changes it. It exists only in a transaction. */
  public final boolean onlyReads() {
    return this == CHECK || this == READ;
  }

  public final boolean changesOnlyExpiry() {
    return this == TOUCH;
  }

  /** The operations that a batch or a step of a transaction carries. */
  public List<Command> inner(Command command) {
    return List.of();
  }

  /** A write also reads its key if its result reveals the key's state. */
  @Override
  public List<KeyUse> uses(Command command) {
    return fitsTransaction()
        ? List.of(
            new KeyUse(KeyInterval.ofKey(key(command)), !onKey || revealsState(command), onKey))
        : usesOfAll(inner(command));
  }

  /** The keys that the caller of all these operations needs rights for. */
  public static List<KeyUse> usesOfAll(List<Command> commands) {
    List<KeyUse> uses = new ArrayList<>();
    for (Command command : commands) {
      uses.addAll(of(command).uses(command));
    }
    return uses;
  }

  boolean revealsState(Command command) {
    return returnsValue(command)
        || condition(command).getTestCase() != Condition.TestCase.TEST_NOT_SET;
  }

  /** The size of the value that the command carries. */
  public int valueBytes(Command command) {
    return 0;
  }

  /** What the parts that it edits or asks for add to its size. */
  int partBytes(Command command) {
    return 0;
  }

  /** What an edit adds to the size of its put. */
  public static int bytesOf(PartEdit edit) {
    int bytes = TxnLimits.PART_OVERHEAD_BYTES + edit.getContent().size();
    for (Splice splice : edit.getSplicesList()) {
      bytes += TxnLimits.PART_OVERHEAD_BYTES + splice.getInsert().size();
    }
    return bytes;
  }

  /** The size of its keys, values and parts. */
  public int bytes(Command command) {
    return key(command).size()
        + valueBytes(command)
        + partBytes(command)
        + command.getNote().size()
        + bytesOfAll(inner(command));
  }

  /** The size of the keys and values of all these operations. */
  public static int bytesOfAll(List<Command> commands) {
    int bytes = 0;
    for (int i = 0; i < commands.size(); i++) {
      bytes += of(commands.get(i)).bytes(commands.get(i));
    }
    return bytes;
  }

  /**
   * What it takes from a budget of bytes in flight. Commands that hold only a key take nothing,
   * because their number limits them well enough.
   */
  public int budgetBytes(Command command) {
    return bytesOfAll(inner(command));
  }
}
