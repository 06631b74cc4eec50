package dev.flotilla.proto.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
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
    boolean revealsState(Command command) {
      return true; // the sum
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
  },

  BATCH("batch", Levels.V0_3, false) {
    @Override
    public List<KeyUse> uses(Command command) {
      List<KeyUse> uses = new ArrayList<>();
      for (Command write : command.getBatch().getCommandsList()) {
        uses.addAll(of(write).uses(write));
      }
      return uses;
    }

    @Override
    public int bytes(Command command) {
      int bytes = 0;
      for (Command write : command.getBatch().getCommandsList()) {
        bytes += of(write).bytes(write);
      }
      return bytes;
    }

    @Override
    public int budgetBytes(Command command) {
      return bytes(command);
    }
  },

  /** A client sends it as a probe: it changes no key, and proves that the group accepts writes. */
  TICK("probe", Levels.V0_1, false),

  ASSIGN_SLOTS("assign_slots", Levels.V0_1, false),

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
      case BATCH -> BATCH;
      case TICK -> TICK;
      case ASSIGN_SLOTS -> ASSIGN_SLOTS;
      case OP_NOT_SET -> UNKNOWN;
    };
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

  /** A write also reads its key if its result reveals the key's state. */
  @Override
  public List<KeyUse> uses(Command command) {
    return onKey
        ? List.of(new KeyUse(KeyInterval.ofKey(key(command)), revealsState(command), true))
        : List.of();
  }

  boolean revealsState(Command command) {
    return returnsValue(command)
        || condition(command).getTestCase() != Condition.TestCase.TEST_NOT_SET;
  }

  /** The size of the value that the command carries. */
  public int valueBytes(Command command) {
    return 0;
  }

  /** The size of its keys and values. */
  public int bytes(Command command) {
    return key(command).size() + valueBytes(command);
  }

  /**
   * What it takes from a budget of bytes in flight. Commands that hold only a key take nothing,
   * because their number limits them well enough.
   */
  public int budgetBytes(Command command) {
    return 0;
  }
}
