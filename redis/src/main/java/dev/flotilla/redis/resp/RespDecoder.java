package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.operation.ValueLimits;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An incremental decoder for the commands of one connection: RESP arrays of bulk strings, and
 * inline commands. Input may arrive in fragments of any size. Memory is allocated only for bytes
 * that have arrived, never for a declared length, and none is retained between commands. As in
 * Redis's {@code argv}, a command's name counts as its first argument.
 */
public final class RespDecoder {
  /**
   * The maximum size of an argument, twice that of the largest value. It is needed because the
   * copies that a command makes while parsing an argument count against no memory budget.
   */
  static final int MAX_ARGUMENT_BYTES = 8 << 20;

  /**
   * The commands whose fourth and later arguments may exceed {@link #MAX_ARGUMENT_BYTES}, because
   * such an argument can be a serialized collection of many values.
   */
  private static final List<String> PAYLOAD_COMMANDS =
      List.of("restore", "eval", "evalsha", "fcall", "eval_ro", "evalsha_ro", "fcall_ro");

  /** The commands that may have a large value in any argument after their key or channel. */
  private static final List<String> VALUE_COMMANDS =
      List.of(
          ("set setnx setex psetex getset append setrange delex delifeq hset hsetnx hmset hsetex lpush"
                  + " rpush lpushx rpushx lset linsert lrem lpos xadd publish spublish")
              .split(" "));

  /** The size of the pieces of a large argument, which need no contiguous heap and no copying. */
  private static final int PIECE_BYTES = 1 << 20;

  /** The memory overhead per argument. */
  static final int ARGUMENT_OVERHEAD_BYTES = 48;

  static final int MAX_LINE_BYTES = 64 << 10;

  /**
   * Redis's size limit for a command. An oversized command normally gets an error, and its
   * remaining bytes are skipped. If it exceeds {@link InputLimits#maxBytes} by more than this, it
   * is a protocol error instead, which a client that is still sending sees only as a reset.
   */
  private static final int MAX_SKIPPED_BYTES = 1 << 30;

  // Redis's limits for unauthenticated clients.
  private static final int MAX_UNAUTHENTICATED_ARGUMENTS = 10;
  private static final int MAX_UNAUTHENTICATED_BULK_BYTES = 16 << 10;

  private static final int MAX_DIGITS = 18;
  private static final long INVALID = Long.MIN_VALUE;
  private static final byte[] NO_BYTES = {};

  private enum State {
    BETWEEN_COMMANDS,
    INLINE,
    ARRAY_LENGTH,
    BEFORE_BULK,
    BULK_LENGTH,
    BULK,
    BULK_CR,
    BULK_LF,
    FAILED
  }

  private final InputLimits limits;
  private long availableBytes;
  private State state = State.BETWEEN_COMMANDS;
  private boolean authenticated = true;

  /** The arguments decoded so far, or null between commands and while one is being skipped. */
  private @Nullable List<ByteString> arguments;

  private int argumentsLeft;

  /** The sum of the argument lengths that the current command has declared so far. */
  private long commandBytes;

  private int argumentsHeapBytes;

  /** The buffer for the partially received argument or inline command. */
  private byte[] partial = NO_BYTES;

  private int partialBytes;
  private int bulkLength;

  /** The full pieces of a large argument, which precede {@link #partial}. */
  private ByteString pieces = ByteString.EMPTY;

  /** The input position that {@link #tryFastPath} has reached. */
  private int scanPosition;

  // The parser state for a partially received count or length.
  private long number;
  private int digits;
  private boolean negative;
  private boolean sawCr;

  public RespDecoder(InputLimits limits) {
    this.limits = limits;
    this.availableBytes = limits.maxBytes();
  }

  /** Deducts an open MULTI and the watched keys from the size limit, but leaves room for EXEC. */
  public void setRetainedBytes(long bytes) {
    availableBytes = Math.max(MAX_ARGUMENT_BYTES, limits.maxBytes() - bytes);
  }

  /** Sets whether the client has authenticated. Until then it may send only small commands. */
  public void setAuthenticated(boolean value) {
    authenticated = value;
  }

  /** Returns whether a command has been partially received. */
  public boolean isInsideCommand() {
    return state != State.BETWEEN_COMMANDS && state != State.FAILED;
  }

  /** Returns the complete arguments so far, or none while a command is being skipped. */
  public List<ByteString> argumentsSoFar() {
    return arguments == null ? List.of() : Collections.unmodifiableList(arguments);
  }

  /** Returns how much {@link #heapBytes} grows until the current argument is complete. */
  public int announcedBytes() {
    return state == State.BULK && arguments != null
        ? bulkLength - pieces.size() - partial.length
        : 0;
  }

  /** Returns the memory used by the partially received command. */
  public int heapBytes() {
    return argumentsHeapBytes + pieces.size() + partial.length;
  }

  /**
   * Discards the partially received command, and skips the rest of it. Returns false, without any
   * effect, unless the decoder is collecting the arguments of an array.
   */
  public boolean skipCommand() {
    if (arguments == null) {
      return false;
    }
    clearArguments();
    return true;
  }

  /** Consumes bytes up to the end of the next command, or all and returns null if it needs more. */
  public @Nullable Decoded next(ByteBuffer in) {
    Decoded found = state == State.BETWEEN_COMMANDS ? tryFastPath(in) : null;
    while (found == null && in.hasRemaining()) {
      found =
          switch (state) {
            case BETWEEN_COMMANDS -> beginCommand(in);
            case INLINE -> readInline(in);
            case ARRAY_LENGTH -> readNumber(in) ? beginArray(takeNumber()) : null;
            case BEFORE_BULK -> expectBulk(in.get());
            case BULK_LENGTH -> readNumber(in) ? beginBulk(takeNumber()) : null;
            case BULK -> readBulk(in);
            case BULK_CR -> in.get() == '\r' ? enter(State.BULK_LF) : unterminated();
            case BULK_LF -> in.get() == '\n' ? endBulk() : unterminated();
            case FAILED -> {
              in.position(in.limit());
              yield null;
            }
          };
    }
    return found;
  }

  /**
   * Decodes a small, completely received array without the state machine. Nearly all commands take
   * this fast path. Returns null and consumes nothing for any other input.
   */
  private @Nullable Decoded tryFastPath(ByteBuffer in) {
    scanPosition = in.position();
    int count = scanNumber(in, '*');
    if (count < 1 || count > MAX_UNAUTHENTICATED_ARGUMENTS) {
      return null;
    }
    List<ByteString> command = new ArrayList<>(count);
    int heapBytes = 0;
    for (int i = 0; i < count; i++) {
      int length = scanNumber(in, '$');
      if (length < 0
          || length > MAX_UNAUTHENTICATED_BULK_BYTES
          || !isLineEnd(in, scanPosition + length)) {
        return null;
      }
      byte[] argument = new byte[length];
      in.get(scanPosition, argument);
      command.add(UnsafeByteOperations.unsafeWrap(argument));
      heapBytes += length + ARGUMENT_OVERHEAD_BYTES;
      scanPosition += length + 2;
    }
    in.position(scanPosition);
    return endCommand(command, heapBytes);
  }

  /**
   * Scans a line that consists of the type byte and an unsigned number of up to five digits.
   * Returns the number, or -1 if there is no such line.
   */
  private int scanNumber(ByteBuffer in, char type) {
    int end = Math.min(in.limit(), scanPosition + 6);
    int first = scanPosition + 1;
    if (first >= end || in.get(scanPosition) != type) {
      return -1;
    }
    int value = 0;
    int at = first;
    for (int digit; at < end && (digit = in.get(at) - '0') >= 0 && digit <= 9; at++) {
      value = 10 * value + digit;
    }
    scanPosition = at + 2;
    boolean hasLeadingZero = at - first > 1 && in.get(first) == '0';
    return at > first && !hasLeadingZero && isLineEnd(in, at) ? value : -1;
  }

  private static boolean isLineEnd(ByteBuffer in, int at) {
    return at + 1 < in.limit() && in.get(at) == '\r' && in.get(at + 1) == '\n';
  }

  private @Nullable Decoded enter(State next) {
    state = next;
    return null;
  }

  private @Nullable Decoded beginCommand(ByteBuffer in) {
    if (in.get(in.position()) != '*') {
      return enter(State.INLINE);
    }
    in.get();
    return enter(State.ARRAY_LENGTH);
  }

  // ---- inline commands ----

  private @Nullable Decoded readInline(ByteBuffer in) {
    int end = in.position();
    while (end < in.limit() && in.get(end) != '\n') {
      end++;
    }
    int bytes = end - in.position();
    if (bytes > MAX_LINE_BYTES - partialBytes) {
      in.position(end);
      return malformed("too big inline request");
    }
    append(in, bytes, MAX_LINE_BYTES);
    if (!in.hasRemaining()) {
      return null;
    }
    in.get();
    List<ByteString> line = InlineCommand.split(takePartial());
    if (line == null) {
      return malformed("unbalanced quotes in request");
    }
    int heapBytes = 0;
    for (ByteString argument : line) {
      heapBytes += argument.size() + ARGUMENT_OVERHEAD_BYTES;
    }
    return line.isEmpty() ? enter(State.BETWEEN_COMMANDS) : endCommand(line, heapBytes);
  }

  // ---- arrays ----

  /** Consumes a number's bytes, and returns true once its line has ended or become invalid. */
  private boolean readNumber(ByteBuffer in) {
    while (in.hasRemaining()) {
      byte next = in.get();
      boolean leadingZero = digits == 1 && number == 0;
      if (sawCr) {
        digits = next == '\n' ? digits : 0;
        return true;
      } else if (next >= '0' && next <= '9' && digits < MAX_DIGITS && !leadingZero) {
        number = 10 * number + (next - '0');
        digits++;
      } else if (next == '\r') {
        sawCr = true;
      } else if (next == '-' && digits == 0 && !negative) {
        negative = true;
      } else {
        digits = 0;
        return true;
      }
    }
    return false;
  }

  private long takeNumber() {
    long value = digits == 0 || (negative && number == 0) ? INVALID : negative ? -number : number;
    number = 0;
    digits = 0;
    negative = false;
    sawCr = false;
    return value;
  }

  private @Nullable Decoded beginArray(long count) {
    if (count == INVALID
        || count > (MAX_SKIPPED_BYTES + limits.maxBytes()) / ARGUMENT_OVERHEAD_BYTES) {
      return malformed("invalid multibulk length");
    }
    if (count <= 0) {
      return enter(State.BETWEEN_COMMANDS);
    }
    if (count > MAX_UNAUTHENTICATED_ARGUMENTS && !authenticated) {
      return malformed("unauthenticated multibulk length");
    }
    state = State.BEFORE_BULK;
    argumentsLeft = (int) count;
    commandBytes = 0;
    arguments = new ArrayList<>(Math.min(argumentsLeft, 16));
    return null;
  }

  private @Nullable Decoded expectBulk(byte first) {
    return first == '$'
        ? enter(State.BULK_LENGTH)
        : malformed("expected '$', got '" + (char) (first & 0xff) + "'");
  }

  private @Nullable Decoded beginBulk(long length) {
    if (length < 0 || length > MAX_SKIPPED_BYTES - Math.max(0, commandBytes - limits.maxBytes())) {
      return malformed("invalid bulk length");
    }
    if (length > MAX_UNAUTHENTICATED_BULK_BYTES && !authenticated) {
      return malformed("unauthenticated bulk length");
    }
    state = State.BULK;
    bulkLength = (int) length;
    commandBytes += length;
    return arguments == null ? null : checkSize(arguments);
  }

  private @Nullable Decoded checkSize(List<ByteString> received) {
    String error = bulkLength > MAX_ARGUMENT_BYTES ? checkLongArgument(received) : null;
    if (error != null) {
      return oversized(error, received, /* argumentTooLong= */ true);
    }
    // Reject the command only after its name and key have arrived, so that the balancer can show
    // operators which command and key exceeded the limit.
    long bytes =
        (long) argumentsHeapBytes + bulkLength + (long) ARGUMENT_OVERHEAD_BYTES * argumentsLeft;
    return bytes > availableBytes && received.size() >= 2
        ? oversized(
            limits.tooManyBytes("a command or MULTI may have"),
            received,
            /* argumentTooLong= */ false)
        : null;
  }

  /** Returns the error for the next argument, or null if it may exceed the usual limit. */
  private @Nullable String checkLongArgument(List<ByteString> received) {
    int position = received.size();
    if (position >= 3 && isOneOf(received.getFirst(), PAYLOAD_COMMANDS)) {
      return null;
    }
    boolean isValue =
        position >= 2
            && (isOneOf(received.getFirst(), VALUE_COMMANDS)
                || isOneOf(
                    received.getFirst(),
                    position % 2 == 0 ? List.of("mset", "msetnx") : List.of("msetex")));
    if (!isValue) {
      return "ERR an argument that is no value exceeds the fixed limit of "
          + MAX_ARGUMENT_BYTES
          + " bytes";
    }
    if (bulkLength > ValueLimits.MAX_REDIS_BYTES) {
      return "ERR a value exceeds the fixed limit of " + ValueLimits.MAX_REDIS_BYTES + " bytes";
    }
    return bulkLength <= limits.maxValueBytes()
        ? null
        : "ERR a value exceeds the limit of %d bytes (limits.value-bytes); to raise it, change that setting in the cluster file"
            .formatted(limits.maxValueBytes());
  }

  private static boolean isOneOf(ByteString command, List<String> names) {
    return names.stream().anyMatch(name -> equalsIgnoreCase(command, name));
  }

  private @Nullable Decoded readBulk(ByteBuffer in) {
    boolean isLarge = arguments != null && bulkLength > MAX_ARGUMENT_BYTES;
    int length = isLarge ? Math.min(PIECE_BYTES, bulkLength - pieces.size()) : bulkLength;
    int bytes = Math.min(in.remaining(), length - partialBytes);
    if (arguments == null) {
      in.position(in.position() + bytes);
      partialBytes += bytes;
    } else {
      partial = isLarge && partialBytes == 0 && !pieces.isEmpty() ? new byte[length] : partial;
      append(in, bytes, length);
    }
    if (isLarge && partialBytes == length) {
      pieces = pieces.concat(takePartial());
    }
    return pieces.size() + partialBytes == bulkLength ? enter(State.BULK_CR) : null;
  }

  private @Nullable Decoded endBulk() {
    List<ByteString> command = arguments;
    argumentsLeft--;
    if (command == null) {
      partialBytes = 0;
      return enter(argumentsLeft > 0 ? State.BEFORE_BULK : State.BETWEEN_COMMANDS);
    }
    argumentsHeapBytes += bulkLength + ARGUMENT_OVERHEAD_BYTES;
    command.add(pieces.concat(takePartial()));
    pieces = ByteString.EMPTY;
    return argumentsLeft > 0 ? enter(State.BEFORE_BULK) : endCommand(command, argumentsHeapBytes);
  }

  // ---- shared by inline commands and arrays ----

  private void append(ByteBuffer in, int bytes, int maxBytes) {
    int needed = partialBytes + bytes;
    if (needed > partial.length) {
      // Deriving the capacity by halving the final size, instead of doubling the initial size,
      // keeps the last copy small.
      int capacity = maxBytes;
      while (capacity / 2 >= needed) {
        capacity /= 2;
      }
      partial = Arrays.copyOf(partial, partial.length == 0 ? needed : capacity);
    }
    in.get(partial, partialBytes, bytes);
    partialBytes = needed;
  }

  private ByteString takePartial() {
    ByteString whole =
        partialBytes == partial.length
            ? UnsafeByteOperations.unsafeWrap(partial)
            : ByteString.copyFrom(partial, 0, partialBytes);
    partial = NO_BYTES;
    partialBytes = 0;
    return whole;
  }

  private Decoded endCommand(List<ByteString> command, int heapBytes) {
    clearArguments();
    // Reject HTTP, because a web page can make a browser send Redis commands in a request body.
    boolean http =
        equalsIgnoreCase(command.getFirst(), "post")
            || equalsIgnoreCase(command.getFirst(), "host:");
    state = http ? State.FAILED : State.BETWEEN_COMMANDS;
    return http ? new Decoded.HttpLine() : new Decoded.Command(command, heapBytes);
  }

  private static boolean equalsIgnoreCase(ByteString argument, String lowerCase) {
    boolean equal = argument.size() == lowerCase.length();
    for (int i = 0; equal && i < argument.size(); i++) {
      equal = Character.toLowerCase((char) (argument.byteAt(i) & 0xff)) == lowerCase.charAt(i);
    }
    return equal;
  }

  private void clearArguments() {
    arguments = null;
    argumentsHeapBytes = 0;
    partial = NO_BYTES;
    partialBytes += pieces.size(); // the rest of the argument is skipped
    pieces = ByteString.EMPTY;
  }

  private Decoded oversized(String error, List<ByteString> received, boolean argumentTooLong) {
    clearArguments();
    List<ByteString> first =
        received.stream()
            .limit(4)
            .takeWhile(argument -> argument.size() <= MAX_UNAUTHENTICATED_BULK_BYTES)
            .toList();
    return new Decoded.Oversized(Reply.error(error), first, argumentTooLong);
  }

  private Decoded unterminated() {
    return malformed("a bulk string is longer than announced");
  }

  private Decoded malformed(String problem) {
    clearArguments();
    argumentsLeft = 0;
    state = State.FAILED;
    return new Decoded.Malformed(Reply.error("ERR Protocol error: " + problem));
  }
}
