package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.quota.QuotaSteps;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Predicts the records that requests will read, for {@link KvEngine#prefetch}. */
final class LikelyReads {
  private LikelyReads() {}

  /** Returns the keys' records, the revisions of their slots, and the clients' sessions. */
  static List<byte[]> of(List<CommittedEntry> entries, KvState state) {
    List<byte[]> keys = new ArrayList<>();
    List<byte[]> others = new ArrayList<>();
    BitSet slots = new BitSet();
    for (CommittedEntry entry : entries) {
      for (byte[] bytes : entry.commands()) {
        Command command = Messages.parse(Command.parser(), bytes);
        if (command != null) {
          add(command, keys);
          CommandOperation.of(command).nestedCommands(command).forEach(inner -> add(inner, keys));
          addSession(command, others);
        }
        if (!entry.fromClients() && QuotaSteps.parse(bytes) instanceof QuotaCommand step) {
          step.getEvict().getVictimsList().forEach(victim -> add(victim.getKey(), keys));
        }
      }
    }
    keys.forEach(key -> slots.set(KeyCodec.slotOf(key)));
    slots.stream()
        .filter(slot -> !state.isRevisionLoaded(slot))
        .forEach(slot -> others.add(KeyCodec.slotRevisionKey(slot)));
    // The keys come first, because a full read pool skips the rest.
    others.addAll(0, state.summaries().withoutSummary(keys));
    return others;
  }

  private static void addSession(Command command, List<byte[]> keys) {
    ByteString key = CommandOperation.of(command).key(command);
    if (command.getSeq() != 0 && !key.isEmpty()) {
      keys.add(
          KeyCodec.session(Slots.of(key), command.getClientIdHigh(), command.getClientIdLow()));
    }
  }

  static List<byte[]> ofQuery(byte[] bytes) {
    List<byte[]> keys = new ArrayList<>();
    Query query = Messages.parse(Query.parser(), bytes);
    if (query != null) {
      add(query.getGet().getKey(), keys);
      query.getSnapshot().getPart().getOpsList().forEach(read -> add(read, keys));
    }
    return keys;
  }

  static List<byte[]> ofRollCall(byte[] bytes) {
    List<byte[]> keys = new ArrayList<>();
    ReadJournal request = Messages.parse(ReadJournal.parser(), bytes);
    if (request != null) {
      request.getKeysList().forEach(key -> add(key, keys));
    }
    return keys;
  }

  private static void add(Command command, List<byte[]> keys) {
    add(CommandOperation.of(command).key(command), keys);
  }

  private static void add(ByteString key, List<byte[]> keys) {
    if (!key.isEmpty()) {
      keys.add(KeyCodec.dataKey(key));
    }
  }
}
