package dev.flotilla.raft.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a batch of commands as the payload of one Raft entry: a count, then the length and bytes
 * of each command. Numbers are unsigned LEB128. A group's commands of one event-loop iteration
 * share an entry, which amortizes the cost of consensus. A frame that begins with 0 instead of a
 * count holds one internal command, which comes from the state machine or the control plane instead
 * of a client.
 */
public final class CommandFrame {
  /** Maximum framing overhead per command. */
  public static final int OVERHEAD_BYTES = 5;

  private static final int INTERNAL = 0;

  private CommandFrame() {}

  /** Encodes one internal command. */
  public static byte[] encodeInternal(byte[] command) {
    return encode(INTERNAL, List.of(UnsafeByteOperations.unsafeWrap(command)));
  }

  /** Returns whether clients sent the commands of a valid frame. */
  public static boolean isFromClients(byte[] frame) {
    return frame[0] != INTERNAL;
  }

  /** Encodes one or more client commands. */
  public static byte[] encode(List<ByteString> commands) {
    return encode(commands.size(), commands);
  }

  private static byte[] encode(int header, List<ByteString> commands) {
    int size = CodedOutputStream.computeUInt32SizeNoTag(header);
    for (int i = 0; i < commands.size(); i++) {
      size = Math.addExact(size, CodedOutputStream.computeBytesSizeNoTag(commands.get(i)));
    }
    byte[] frame = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(frame);
    try {
      out.writeUInt32NoTag(header);
      for (int i = 0; i < commands.size(); i++) {
        out.writeBytesNoTag(commands.get(i));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return frame;
  }

  /**
   * Decodes the commands of a frame.
   *
   * @throws IllegalArgumentException when the bytes are not a valid frame
   */
  public static List<byte[]> decode(byte[] frame) {
    CodedInputStream in = CodedInputStream.newInstance(frame);
    try {
      int header = in.readUInt32();
      int count = header == INTERNAL ? 1 : header;
      if (count < 0 || count > frame.length) {
        throw new IllegalArgumentException(
            "frame of " + frame.length + " bytes claims " + count + " commands");
      }
      List<byte[]> commands = new ArrayList<>(count);
      for (int i = 0; i < count; i++) {
        commands.add(in.readByteArray());
      }
      if (!in.isAtEnd()) {
        throw new IllegalArgumentException("bytes after the last command");
      }
      return commands;
    } catch (IOException e) {
      throw new IllegalArgumentException("not a frame of commands", e);
    }
  }
}
