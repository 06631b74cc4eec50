package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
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
   * The maximum size of an argument, which is twice that of the largest value. Commands copy and
   * parse their arguments without accounting for that memory.
   */
  static final int MAX_WORD_BYTES = 8 << 20;

  /**
   * The commands whose fourth and later arguments may exceed {@link #MAX_WORD_BYTES}, because such
   * an argument can contain many values.
   */
  private static final List<String> WITH_PAYLOAD =
      List.of("restore", "eval", "evalsha", "fcall", "eval_ro", "evalsha_ro", "fcall_ro");

  /** The memory overhead per argument. */
  static final int WORD_OVERHEAD_BYTES = 48;

  static final int MAX_LINE_BYTES = 64 << 10;

  /**
   * Redis's size limit for an argument. A command that exceeds the input limit by more than this is
   * treated as malformed instead of being skipped.
   */
  private static final int MAX_SKIPPED_BYTES = 512 << 20;

  // Redis's limits for unauthenticated clients.
  private static final int MAX_STRANGER_WORDS = 10;
  private static final int MAX_STRANGER_WORD_BYTES = 16 << 10;

  private static final int MAX_DIGITS = 18;
  private static final long INVALID = Long.MIN_VALUE;
  private static final byte[] NO_BYTES = {};

  private enum State {
    BETWEEN_COMMANDS,
    INLINE,
    WORD_COUNT,
    BEFORE_WORD,
    WORD_LENGTH,
    WORD,
    WORD_CR,
    WORD_LF,
    BROKEN
  }

  private final InputLimits limits;
  private long roomBytes;
  private State state = State.BETWEEN_COMMANDS;
  private boolean authenticated = true;

  /**
   * The arguments decoded so far, or null between commands and while a command is being skipped.
   */
  private @Nullable List<ByteString> words;

  private int wordsLeft;

  /** The sum of the argument lengths that the current command has declared so far. */
  private long commandBytes;

  private int wordsHeapBytes;

  /** The buffer for the partially received argument or inline command. */
  private byte[] piece = NO_BYTES;

  private int pieceBytes;
  private int wordLength;

  /** The input position that {@link #readWhole} has reached. */
  private int scanned;

  // The parser state for a partially received count or length.
  private long number;
  private int digits;
  private boolean negative;
  private boolean sawCr;

  public RespDecoder(InputLimits limits) {
    this.limits = limits;
    this.roomBytes = limits.maxBytes();
  }

  /**
   * Deducts the memory of an open MULTI and the watched keys from the size limit, but always leaves
   * enough for EXEC.
   */
  public void setKeptBytes(long bytes) {
    roomBytes = Math.max(MAX_WORD_BYTES, limits.maxBytes() - bytes);
  }

  /**
   * Sets whether the client has authenticated. An unauthenticated client may send only small
   * commands.
   */
  public void setAuthenticated(boolean value) {
    authenticated = value;
  }

  /** Returns whether a command has been partially received. */
  public boolean isInsideCommand() {
    return state != State.BETWEEN_COMMANDS && state != State.BROKEN;
  }

  /**
   * Returns the complete arguments of the partially received array, or an empty list while a
   * command is being skipped.
   */
  public List<ByteString> wordsSoFar() {
    return words == null ? List.of() : Collections.unmodifiableList(words);
  }

  /** Returns the memory used by the partially received command. */
  public int heapBytes() {
    return wordsHeapBytes + piece.length;
  }

  /**
   * Discards the partially received command, and skips the rest of it.
   *
   * @return false, without any effect, unless the decoder is collecting the arguments of an array
   */
  public boolean skipCommand() {
    if (words == null) {
      return false;
    }
    forgetWords();
    return true;
  }

  /**
   * Consumes bytes up to the end of the next command.
   *
   * @return the result, or null if all bytes were consumed and more are needed
   */
  public @Nullable Decoded next(ByteBuffer in) {
    Decoded found = state == State.BETWEEN_COMMANDS ? readWhole(in) : null;
    while (found == null && in.hasRemaining()) {
      found =
          switch (state) {
            case BETWEEN_COMMANDS -> beginCommand(in);
            case INLINE -> readInline(in);
            case WORD_COUNT -> readNumber(in) ? beginWords(takeNumber()) : null;
            case BEFORE_WORD -> expectWord(in.get());
            case WORD_LENGTH -> readNumber(in) ? beginWord(takeNumber()) : null;
            case WORD -> readWord(in);
            case WORD_CR -> in.get() == '\r' ? enter(State.WORD_LF) : unterminated();
            case WORD_LF -> in.get() == '\n' ? endWord() : unterminated();
            case BROKEN -> {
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
  private @Nullable Decoded readWhole(ByteBuffer in) {
    scanned = in.position();
    int count = scanNumber(in, '*');
    if (count < 1 || count > MAX_STRANGER_WORDS) {
      return null;
    }
    List<ByteString> all = new ArrayList<>(count);
    int heapBytes = 0;
    for (int i = 0; i < count; i++) {
      int length = scanNumber(in, '$');
      if (length < 0 || length > MAX_STRANGER_WORD_BYTES || !isLineEnd(in, scanned + length)) {
        return null;
      }
      byte[] word = new byte[length];
      in.get(scanned, word);
      all.add(UnsafeByteOperations.unsafeWrap(word));
      heapBytes += length + WORD_OVERHEAD_BYTES;
      scanned += length + 2;
    }
    in.position(scanned);
    return endCommand(all, heapBytes);
  }

  /**
   * Scans a line that consists of the type byte and an unsigned number of up to five digits.
   * Returns the number, or -1 if there is no such line.
   */
  private int scanNumber(ByteBuffer in, char type) {
    int end = Math.min(in.limit(), scanned + 6);
    int first = scanned + 1;
    if (first >= end || in.get(scanned) != type) {
      return -1;
    }
    int value = 0;
    int at = first;
    for (int digit; at < end && (digit = in.get(at) - '0') >= 0 && digit <= 9; at++) {
      value = 10 * value + digit;
    }
    scanned = at + 2;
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
    return enter(State.WORD_COUNT);
  }

  // ---- inline commands ----

  private @Nullable Decoded readInline(ByteBuffer in) {
    int end = in.position();
    while (end < in.limit() && in.get(end) != '\n') {
      end++;
    }
    int bytes = end - in.position();
    if (bytes > MAX_LINE_BYTES - pieceBytes) {
      in.position(end);
      return malformed("too big inline request");
    }
    append(in, bytes, MAX_LINE_BYTES);
    if (!in.hasRemaining()) {
      return null;
    }
    in.get();
    List<ByteString> line = InlineCommand.split(takePiece());
    if (line == null) {
      return malformed("unbalanced quotes in request");
    }
    int heapBytes = 0;
    for (ByteString word : line) {
      heapBytes += word.size() + WORD_OVERHEAD_BYTES;
    }
    return line.isEmpty() ? enter(State.BETWEEN_COMMANDS) : endCommand(line, heapBytes);
  }

  // ---- arrays ----

  /**
   * Consumes the bytes of a number, and returns true once its line has ended or has become invalid.
   */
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

  private @Nullable Decoded beginWords(long count) {
    if (count == INVALID || count > (MAX_SKIPPED_BYTES + limits.maxBytes()) / WORD_OVERHEAD_BYTES) {
      return malformed("invalid multibulk length");
    }
    if (count <= 0) {
      return enter(State.BETWEEN_COMMANDS);
    }
    if (count > MAX_STRANGER_WORDS && !authenticated) {
      return malformed("unauthenticated multibulk length");
    }
    state = State.BEFORE_WORD;
    wordsLeft = (int) count;
    commandBytes = 0;
    words = new ArrayList<>(Math.min(wordsLeft, 16));
    return null;
  }

  private @Nullable Decoded expectWord(byte first) {
    return first == '$'
        ? enter(State.WORD_LENGTH)
        : malformed("expected '$', got '" + (char) (first & 0xff) + "'");
  }

  private @Nullable Decoded beginWord(long length) {
    if (length < 0 || length > MAX_SKIPPED_BYTES - Math.max(0, commandBytes - limits.maxBytes())) {
      return malformed("invalid bulk length");
    }
    if (length > MAX_STRANGER_WORD_BYTES && !authenticated) {
      return malformed("unauthenticated bulk length");
    }
    state = State.WORD;
    wordLength = (int) length;
    commandBytes += length;
    return words == null ? null : checkSize(words);
  }

  private @Nullable Decoded checkSize(List<ByteString> before) {
    if (wordLength > MAX_WORD_BYTES
        && (before.size() < 3
            || WITH_PAYLOAD.stream().noneMatch(name -> isWord(before.getFirst(), name)))) {
      String error =
          "ERR a command may have at most "
              + MAX_WORD_BYTES
              + " bytes in one argument, and limits.value-bytes in a value";
      return oversized(error, before, true);
    }
    // Reject the command only after its name and key have arrived, because the balancer's status
    // reports them.
    long bytes = (long) wordsHeapBytes + wordLength + (long) WORD_OVERHEAD_BYTES * wordsLeft;
    return bytes > roomBytes && before.size() >= 2
        ? oversized(limits.tooManyBytes("a command or MULTI may have"), before, false)
        : null;
  }

  private @Nullable Decoded readWord(ByteBuffer in) {
    int bytes = Math.min(in.remaining(), wordLength - pieceBytes);
    if (words == null) {
      in.position(in.position() + bytes);
      pieceBytes += bytes;
    } else {
      append(in, bytes, wordLength);
    }
    return pieceBytes == wordLength ? enter(State.WORD_CR) : null;
  }

  private @Nullable Decoded endWord() {
    List<ByteString> all = words;
    wordsLeft--;
    if (all == null) {
      pieceBytes = 0;
      return enter(wordsLeft > 0 ? State.BEFORE_WORD : State.BETWEEN_COMMANDS);
    }
    wordsHeapBytes += wordLength + WORD_OVERHEAD_BYTES;
    all.add(takePiece());
    return wordsLeft > 0 ? enter(State.BEFORE_WORD) : endCommand(all, wordsHeapBytes);
  }

  // ---- shared by inline commands and arrays ----

  private void append(ByteBuffer in, int bytes, int maxBytes) {
    int needed = pieceBytes + bytes;
    if (needed > piece.length) {
      // Deriving the capacity by halving the final size, instead of doubling the initial size,
      // keeps the last copy small.
      int capacity = maxBytes;
      while (capacity / 2 >= needed) {
        capacity /= 2;
      }
      piece = Arrays.copyOf(piece, piece.length == 0 ? needed : capacity);
    }
    in.get(piece, pieceBytes, bytes);
    pieceBytes = needed;
  }

  private ByteString takePiece() {
    ByteString whole =
        pieceBytes == piece.length
            ? UnsafeByteOperations.unsafeWrap(piece)
            : ByteString.copyFrom(piece, 0, pieceBytes);
    piece = NO_BYTES;
    pieceBytes = 0;
    return whole;
  }

  private Decoded endCommand(List<ByteString> all, int heapBytes) {
    forgetWords();
    boolean http = isWord(all.getFirst(), "post") || isWord(all.getFirst(), "host:");
    state = http ? State.BROKEN : State.BETWEEN_COMMANDS;
    return http ? new Decoded.HttpLine() : new Decoded.Words(all, heapBytes);
  }

  private static boolean isWord(ByteString word, String lowerCase) {
    boolean equal = word.size() == lowerCase.length();
    for (int i = 0; equal && i < word.size(); i++) {
      equal = Character.toLowerCase((char) (word.byteAt(i) & 0xff)) == lowerCase.charAt(i);
    }
    return equal;
  }

  private void forgetWords() {
    words = null;
    wordsHeapBytes = 0;
    piece = NO_BYTES;
  }

  private Decoded oversized(String error, List<ByteString> before, boolean byOneWord) {
    forgetWords();
    List<ByteString> first =
        before.stream().limit(4).takeWhile(word -> word.size() <= MAX_STRANGER_WORD_BYTES).toList();
    return new Decoded.Oversized(Reply.error(error), first, byOneWord);
  }

  private Decoded unterminated() {
    return malformed("a bulk string is longer than announced");
  }

  private Decoded malformed(String problem) {
    forgetWords();
    wordsLeft = 0;
    state = State.BROKEN;
    return new Decoded.Malformed(Reply.error("ERR Protocol error: " + problem));
  }
}
