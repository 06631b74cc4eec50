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
 * Reads the commands of one connection: arrays of bulk strings, and inline commands. The bytes may
 * arrive in pieces of any size. Memory follows the bytes that have arrived, never a length that was
 * announced, and between commands the decoder holds none.
 */
public final class RespDecoder {
  /** Twice the largest value. Commands copy and parse their words without counting that memory. */
  static final int MAX_WORD_BYTES = 8 << 20;

  /** The commands whose words may be longer from the fourth on, as they can hold many values. */
  private static final List<String> WITH_PAYLOAD =
      List.of("restore", "eval", "evalsha", "fcall", "eval_ro", "evalsha_ro", "fcall_ro");

  /** What a word takes in memory besides its bytes. */
  static final int WORD_OVERHEAD_BYTES = 48;

  static final int MAX_LINE_BYTES = 64 << 10;

  /** Redis's limit of a word. A command that is too large by more is not worth skipping. */
  private static final int MAX_SKIPPED_BYTES = 512 << 20;

  // Redis's limits before AUTH.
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

  /** The words so far; null between commands, and while a command is skipped. */
  private @Nullable List<ByteString> words;

  private int wordsLeft;

  /** The announced bytes of this command's words so far. */
  private long commandBytes;

  private int wordsHeapBytes;

  /** The word or inline command that is arriving. */
  private byte[] piece = NO_BYTES;

  private int pieceBytes;
  private int wordLength;

  /** How far {@link #readWhole} has come. */
  private int scanned;

  // The count or length that is arriving.
  private long number;
  private int digits;
  private boolean negative;
  private boolean sawCr;

  public RespDecoder(InputLimits limits) {
    this.limits = limits;
    this.roomBytes = limits.maxBytes();
  }

  /** Deducts an open MULTI and the watched keys from the limit, but always leaves room for EXEC. */
  public void setKeptBytes(long bytes) {
    roomBytes = Math.max(MAX_WORD_BYTES, limits.maxBytes() - bytes);
  }

  /** A client that has yet to authenticate may send only small commands. */
  public void setAuthenticated(boolean value) {
    authenticated = value;
  }

  /** Whether a command has begun and not ended. */
  public boolean isInsideCommand() {
    return state != State.BETWEEN_COMMANDS && state != State.BROKEN;
  }

  /** The whole words of the array that is arriving; none while a command is skipped. */
  public List<ByteString> wordsSoFar() {
    return words == null ? List.of() : Collections.unmodifiableList(words);
  }

  /** The memory of the command that is arriving. */
  public int heapBytes() {
    return wordsHeapBytes + piece.length;
  }

  /**
   * Drops the command that is arriving, and skips the rest of it.
   *
   * @return false, without any change, unless the decoder is among the words of an array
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
   * @return null when it has consumed all of them, and needs more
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
   * Takes a small array that has wholly arrived, as nearly all do, without the states. It consumes
   * nothing of anything else.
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

  /** Passes a line with this type and a plain number of up to five digits; -1 if there is none. */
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

  /** Returns whether the number's line has ended, or cannot be a number any more. */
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
    // The refusal waits for the command's name and key, which the balancer's status shows.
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

  // ---- both forms ----

  private void append(ByteBuffer in, int bytes, int maxBytes) {
    int needed = pieceBytes + bytes;
    if (needed > piece.length) {
      // Halving the final size, instead of doubling the first, keeps the last copy small.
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
