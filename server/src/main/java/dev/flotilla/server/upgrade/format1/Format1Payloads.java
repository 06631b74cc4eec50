package dev.flotilla.server.upgrade.format1;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Format1Commands;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.request.CommandFrame;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;

/**
 * Converts the payloads of WAL records from the legacy on-disk format 1 to the current encoding.
 * The conversion is deterministic, so the replicas' logs stay identical.
 */
final class Format1Payloads {
  private static final Parser<Command> COMMANDS = DiscardUnknownFieldsParser.wrap(Command.parser());
  private static final Command TICK =
      Command.newBuilder().setTick(Tick.getDefaultInstance()).build();

  /** The version byte of a membership encoding that has only the lists of node ids. */
  private static final int WITHOUT_MEMBERS = 1;

  private static final int WITH_MEMBERS = 2;

  /** The current version byte. The layout is the same as format 1's {@link #WITH_MEMBERS}. */
  private static final byte CURRENT_VERSION = 1;

  private Format1Payloads() {}

  static byte[] convert(EntryKind kind, byte[] payload) {
    return switch (kind) {
      case NOOP -> payload;
      case MEMBERSHIP -> MembershipCodec.encode(decodeMembership(payload));
      case COMMAND -> convertCommands(payload);
    };
  }

  private static byte[] convertCommands(byte[] frame) {
    Format1Commands.Builder commands = Format1Commands.newBuilder();
    CommandFrame.decode(frame).forEach(command -> commands.addCommands(parseCommand(command)));
    // Wrap the entry's commands in one command that is marked as not coming from a client.
    return CommandFrame.encodeInternal(commands.build().toByteArray());
  }

  /**
   * Parses a command. A command that format 1 did not recognize only advanced the state machine's
   * clock to the entry's timestamp, so it becomes a tick, which does the same.
   */
  private static Command parseCommand(byte[] bytes) {
    try {
      Command command = COMMANDS.parseFrom(bytes);
      return command.hasPut() || command.hasDelete() || command.hasAssignSlots() ? command : TICK;
    } catch (InvalidProtocolBufferException e) {
      return TICK;
    }
  }

  /**
   * Decodes the membership at a log's base (its compaction point) from the rest of a little-endian
   * buffer. The encoding is either that of a log entry, or four lists of 32-bit node ids (voters,
   * outgoing voters, learners and next learners). Only in the latter is the second byte 0.
   */
  static Membership membershipOfBase(ByteBuffer payload) {
    if (payload.remaining() > 1 && payload.get(payload.position() + 1) == 0) {
      return new Membership(
          readNodeIds(payload), readNodeIds(payload), readNodeIds(payload), readNodeIds(payload));
    }
    byte[] bytes = new byte[payload.remaining()];
    payload.get(bytes);
    return decodeMembership(bytes);
  }

  private static Set<Integer> readNodeIds(ByteBuffer payload) {
    Set<Integer> nodes = new TreeSet<>();
    for (int count = payload.getInt(); count > 0; count--) {
      nodes.add(payload.getInt());
    }
    return nodes;
  }

  private static Membership decodeMembership(byte[] payload) {
    byte[] converted =
        switch (payload[0]) {
          // Append a member count of 0.
          case WITHOUT_MEMBERS -> Arrays.copyOf(payload, payload.length + 1);
          case WITH_MEMBERS -> payload.clone();
          default -> throw new IllegalArgumentException("membership of an unknown version");
        };
    converted[0] = CURRENT_VERSION;
    return MembershipCodec.decode(converted);
  }
}
