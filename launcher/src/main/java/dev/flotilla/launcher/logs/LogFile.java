package dev.flotilla.launcher.logs;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the log of one process, and follows the log across rotation. */
final class LogFile implements Closeable {
  private static final int CHUNK_BYTES = 64 << 10;

  /** The maximum length of a line. A longer line is returned in pieces. */
  private static final int MAX_LINE_BYTES = 1 << 20;

  private static final int MAX_OLD_FILES = 9;

  /** Matches the timestamp at the start of a line, or in an audit event's field {@code at}. */
  private static final Pattern TIME =
      Pattern.compile("^(?:\\{\"at\":\")?(\\d{4}-\\d\\d-\\d\\dT[^ \"]{6,26})[ \"]");

  private final String name;
  private final Path path;
  private final Predicate<String> wanted;
  private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);

  /** The current incomplete line. */
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();

  private @Nullable FileChannel channel;
  private @Nullable Object key;
  private Instant last = Instant.MIN;

  /**
   * Creates a reader without opening the file.
   *
   * @param name the name of the process, such as {@code n1}
   * @param wanted selects the lines to return
   */
  LogFile(String name, Path path, Predicate<String> wanted) {
    this.name = name;
    this.path = path;
    this.wanted = wanted;
  }

  /**
   * Returns the last lines, including those of rotated files.
   *
   * @param follow whether {@link #poll} will be called next, in which case an incomplete last line
   *     is left for that method
   */
  Tail tail(int maxLines, long maxBytes, boolean follow) throws IOException {
    Deque<LogLine> lines = new ArrayDeque<>();
    boolean isCut = addTo(lines, maxLines, maxBytes, follow);
    String file = String.valueOf(path.getFileName());
    for (int old = 1; old <= MAX_OLD_FILES && lines.size() < maxLines && !isCut; old++) {
      Path before = path.resolveSibling(name + "." + old + file.substring(name.length()));
      if (!Files.exists(before)) {
        break;
      }
      if (Objects.equals(key, keyOf(before))) {
        continue; // This file was rotated after it was opened, so it has already been read.
      }
      try (LogFile older = new LogFile(name, before, wanted)) {
        Deque<LogLine> earlier = new ArrayDeque<>();
        isCut = older.addTo(earlier, maxLines - lines.size(), maxBytes, false);
        earlier.descendingIterator().forEachRemaining(lines::addFirst);
      }
    }
    return new Tail(List.copyOf(lines), isCut);
  }

  private boolean addTo(Deque<LogLine> lines, int maxLines, long maxBytes, boolean follow)
      throws IOException {
    long bytes = 0;
    boolean isCut = false;
    List<LogLine> read = new ArrayList<>();
    boolean more = true;
    while (more) {
      more = read(read);
      if (!more && !follow && line.size() > 0) {
        endLine(read);
      }
      for (LogLine next : read) {
        lines.addLast(next);
        bytes += 2L * next.text().length();
        while (lines.size() > maxLines || bytes > maxBytes) {
          isCut |= lines.size() <= maxLines;
          bytes -= 2L * lines.removeFirst().text().length();
        }
      }
      read.clear();
    }
    return isCut;
  }

  /**
   * Returns the lines added since the last call. Reads at most one chunk; the next call continues
   * from there.
   */
  List<LogLine> poll() throws IOException {
    List<LogLine> lines = new ArrayList<>();
    FileChannel before = channel;
    // Check for rotation before reading, so that the old file is read to its end before the new
    // file is opened.
    boolean isReplaced = before != null && Files.exists(path) && !Objects.equals(key, keyOf(path));
    if (!read(lines) && before != null) {
      if (isReplaced) {
        if (line.size() > 0) {
          endLine(lines);
        }
        close(); // The next call opens the new file.
      } else if (before.size() < before.position()) {
        before.position(0); // The file was truncated.
        line.reset();
      }
    }
    return lines;
  }

  /**
   * Reads one chunk and adds its lines. Returns whether the chunk was full, so that more may
   * follow.
   */
  private boolean read(List<LogLine> lines) throws IOException {
    if (channel == null) {
      try {
        channel = FileChannel.open(path);
        key = keyOf(path);
      } catch (NoSuchFileException e) {
        return false;
      }
    }
    chunk.clear();
    int length = channel.read(chunk);
    for (int at = 0; at < length; at++) {
      byte next = chunk.get(at);
      if (next == '\n' || line.size() == MAX_LINE_BYTES) {
        endLine(lines);
      }
      if (next != '\n') {
        line.write(next);
      }
    }
    return length == CHUNK_BYTES;
  }

  private void endLine(List<LogLine> lines) {
    String text = line.toString(StandardCharsets.UTF_8);
    line.reset();
    Instant time = timeOf(text);
    // Keep the timestamps monotonic, so that lines keep their order when a clock is set back, and a
    // stack trace stays with its first line.
    last = time != null && time.isAfter(last) ? time : last;
    if (wanted.test(text)) {
      lines.add(new LogLine(name, last, text.endsWith("\r") ? text.stripTrailing() : text));
    }
  }

  /** Returns the line's timestamp, or null if there is none, as in a stack trace. */
  static @Nullable Instant timeOf(String line) {
    Matcher matcher = TIME.matcher(line);
    try {
      return matcher.find() ? OffsetDateTime.parse(matcher.group(1)).toInstant() : null;
    } catch (DateTimeException e) {
      return null;
    }
  }

  /** Returns the file's identity, such as its inode, or null if the file system provides none. */
  private static @Nullable Object keyOf(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
      channel = null;
    }
  }
}
