package dev.flotilla.raft.core;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Encodes a membership for log entries and snapshot metadata. Numbers are unsigned LEB128,
 * implemented here because this package depends only on the JDK. An incarnation is a replica's
 * random id, which changes when the replica loses its data.
 *
 * <pre>
 * version          1 byte
 * node lists       voters, outgoing voters, learners, next learners:
 *                  each a count and that many ascending node ids
 * member count
 * members          node | incarnation, 8 bytes, little-endian | address length | address, UTF-8
 *                  | 1 byte: 1 = to be promoted | the node it replaces
 * </pre>
 */
public final class MembershipCodec {
  private static final int VERSION = 1;

  /** A larger count is treated as corruption. */
  private static final int MAX_NODES = 10_000;

  private MembershipCodec() {}

  public static byte[] encode(Membership membership) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(32);
    out.write(VERSION);
    writeNodes(out, membership.voters());
    writeNodes(out, membership.outgoingVoters());
    writeNodes(out, membership.learners());
    writeNodes(out, membership.learnersNext());
    writeInt(out, membership.members().size());
    membership.members().values().forEach(member -> writeMember(out, member));
    return out.toByteArray();
  }

  /** Decodes a membership, or throws {@code IllegalArgumentException}. */
  public static Membership decode(byte[] payload) {
    return decode(ByteBuffer.wrap(payload));
  }

  /** Decodes the remaining bytes of the buffer. */
  public static Membership decode(ByteBuffer in) {
    if (!in.hasRemaining() || in.get() != VERSION) {
      throw new IllegalArgumentException("membership of an unknown version");
    }
    Membership membership =
        new Membership(readNodes(in), readNodes(in), readNodes(in), readNodes(in), readMembers(in));
    if (in.hasRemaining()) {
      throw new IllegalArgumentException("membership with trailing bytes");
    }
    return membership;
  }

  public static boolean isValid(byte[] payload) {
    try {
      decode(payload);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static void writeNodes(ByteArrayOutputStream out, Set<Integer> nodes) {
    writeInt(out, nodes.size());
    for (int node : nodes) {
      writeInt(out, node);
    }
  }

  private static Set<Integer> readNodes(ByteBuffer in) {
    int count = readInt(in);
    if (count > MAX_NODES) {
      throw new IllegalArgumentException("membership of " + count + " nodes");
    }
    Set<Integer> nodes = new TreeSet<>();
    for (int i = 0; i < count; i++) {
      int node = readInt(in);
      if (node < 1) {
        throw new IllegalArgumentException("membership with node " + node);
      }
      nodes.add(node);
    }
    return nodes;
  }

  private static void writeMember(ByteArrayOutputStream out, Member member) {
    writeInt(out, member.node());
    for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      out.write((int) (member.incarnation() >>> shift));
    }
    byte[] address = member.address().getBytes(StandardCharsets.UTF_8);
    writeInt(out, address.length);
    out.writeBytes(address);
    out.write(member.promote() ? 1 : 0);
    writeInt(out, member.replaces());
  }

  private static SortedMap<Integer, Member> readMembers(ByteBuffer in) {
    int count = readInt(in);
    if (count > MAX_NODES) {
      throw new IllegalArgumentException("membership of " + count + " members");
    }
    TreeMap<Integer, Member> members = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      int node = readInt(in);
      long incarnation = 0;
      for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
        incarnation |= (long) readByte(in) << shift;
      }
      String address = readText(in);
      boolean promote = readByte(in) != 0;
      members.put(node, new Member(node, incarnation, address, promote, readInt(in)));
    }
    return members;
  }

  private static String readText(ByteBuffer in) {
    int length = readInt(in);
    if (length > in.remaining()) {
      throw new IllegalArgumentException("membership cut short");
    }
    byte[] text = new byte[length];
    in.get(text);
    return new String(text, StandardCharsets.UTF_8);
  }

  private static int readByte(ByteBuffer in) {
    if (!in.hasRemaining()) {
      throw new IllegalArgumentException("membership cut short");
    }
    return in.get() & 0xff;
  }

  private static void writeInt(ByteArrayOutputStream out, int value) {
    int rest = value;
    while (rest > 0x7f) {
      out.write(rest & 0x7f | 0x80);
      rest >>>= 7;
    }
    out.write(rest);
  }

  private static int readInt(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; shift < 35; shift += 7) {
      int next = readByte(in);
      value |= (long) (next & 0x7f) << shift;
      if (next <= 0x7f) {
        if (value > Integer.MAX_VALUE) {
          break;
        }
        return (int) value;
      }
    }
    throw new IllegalArgumentException("membership with a number out of range");
  }
}
