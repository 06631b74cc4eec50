package dev.flotilla.kv.operation;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps a command to the {@link KeyOperation} that implements it. */
public final class KeyOperations {
  private static final Map<CommandOperation, KeyOperation> ALL =
      byCommandKind(
          ValueOperation.values(),
          CounterOperation.values(),
          ExpiryOperation.values(),
          MarkOperation.values());

  private KeyOperations() {}

  /** Returns the command's implementation, or null if the command is not a single-key write. */
  public static @Nullable KeyOperation of(Command command) {
    return ALL.get(CommandOperation.of(command));
  }

  private static Map<CommandOperation, KeyOperation> byCommandKind(KeyOperation[]... families) {
    Map<CommandOperation, KeyOperation> all = new EnumMap<>(CommandOperation.class);
    for (KeyOperation[] family : families) {
      for (KeyOperation operation : family) {
        all.put(operation.metadata(), operation);
      }
    }
    return all;
  }
}
