package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Predicts which records a list of writes will read and replace, so that the storage engine can
 * prefetch them ({@link KvEngine#prefetch}).
 */
final class LikelyReads {
  /**
   * The largest write to prefetch for. A larger record occupies a separate storage block, and gains
   * little from a multi-get.
   */
  static final int MAX_BYTES = 4 << 10;

  private LikelyReads() {}

  /**
   * Returns the record keys to prefetch for the log entries. Nested commands, such as a
   * transaction's operations, are included. A batch (a list of independent writes) is skipped here,
   * and prefetched when it executes.
   */
  static List<byte[]> of(List<CommittedEntry> entries) {
    List<byte[]> keys = new ArrayList<>();
    for (CommittedEntry entry : entries) {
      for (byte[] bytes : entry.commands()) {
        Command command = bytes.length > MAX_BYTES ? null : Messages.parse(Command.parser(), bytes);
        if (command != null && !command.hasBatch()) {
          add(command, keys);
          for (Command inner : CommandOperation.of(command).nestedCommands(command)) {
            add(inner, keys);
          }
        }
      }
    }
    return keys;
  }

  private static void add(Command command, List<byte[]> keys) {
    ByteString key = keyOf(command);
    if (!key.isEmpty()) {
      keys.add(KeyCodec.dataKey(key));
    }
  }

  /**
   * Returns the record keys to prefetch for a batch, except for {@code newKeys}, which are known to
   * be absent.
   */
  static List<byte[]> of(Batch batch, Set<ByteString> newKeys) {
    return batch.getCommandsList().stream()
        .filter(command -> CommandOperation.of(command).valueBytes(command) <= MAX_BYTES)
        .map(LikelyReads::keyOf)
        .filter(key -> !key.isEmpty() && !newKeys.contains(key))
        .map(KeyCodec::dataKey)
        .toList();
  }

  private static ByteString keyOf(Command command) {
    return CommandOperation.of(command).key(command);
  }
}
