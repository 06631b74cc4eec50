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

  private static final int MAX_ROTATED_FILES = 9;

  /** Matches the timestamp at the start of a line, or in an audit event's field {@code at}. */
  private static final Pattern TIME =
      Pattern.compile("^(?:\\{\"at\":\")?(\\d{4}-\\d\\d-\\d\\dT[^ \"]{6,26})[ \"]");

  private final String name;
  private final Path path;
  private final Predicate<String> filter;
  private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);

  /** The current incomplete line. */
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();

  private @Nullable FileChannel channel;
  private @Nullable Object fileKey;
  private Instant lastTimestamp = Instant.MIN;

  LogFile(String name, Path path, Predicate<String> filter) {
    this.name = name;
    this.path = path;
    this.filter = filter;
  }

  /**
   * Returns the last lines, including those of rotated files. With {@code follow}, an incomplete
   * last line is left for {@link #poll}.
   */
  Tail tail(int maxLines, long maxBytes, boolean follow) throws IOException {
    Deque<LogLine> lines = new ArrayDeque<>();
    boolean isTruncated = readTail(lines, maxLines, maxBytes, follow);
    String file = String.valueOf(path.getFileName());
    for (int rotation = 1;
        rotation <= MAX_ROTATED_FILES && lines.size() < maxLines && !isTruncated;
        rotation++) {
      Path rotated = path.resolveSibling(name + "." + rotation + file.substring(name.length()));
      if (!Files.exists(rotated)) {
        break;
      }
      if (Objects.equals(fileKey, fileKeyOf(rotated))) {
        continue; // This file was rotated after it was opened, so it has already been read.
      }
      try (LogFile older = new LogFile(name, rotated, filter)) {
        Deque<LogLine> earlier = new ArrayDeque<>();
        isTruncated =
            older.readTail(earlier, maxLines - lines.size(), maxBytes, /* follow= */ false);
        earlier.descendingIterator().forEachRemaining(lines::addFirst);
      }
    }
    return new Tail(List.copyOf(lines), isTruncated);
  }

  private boolean readTail(Deque<LogLine> lines, int maxLines, long maxBytes, boolean follow)
      throws IOException {
    long bytes = 0;
    boolean isTruncated = false;
    List<LogLine> chunkLines = new ArrayList<>();
    boolean more = true;
    while (more) {
      more = readChunk(chunkLines);
      if (!more && !follow && line.size() > 0) {
        endLine(chunkLines);
      }
      for (LogLine next : chunkLines) {
        lines.addLast(next);
        bytes += 2L * next.text().length();
        while (lines.size() > maxLines || bytes > maxBytes) {
          isTruncated |= lines.size() <= maxLines;
          bytes -= 2L * lines.removeFirst().text().length();
        }
      }
      chunkLines.clear();
    }
    return isTruncated;
  }

  /** Returns the lines added since the last call, reading at most one chunk. */
  List<LogLine> poll() throws IOException {
    List<LogLine> lines = new ArrayList<>();
    FileChannel current = channel;
    // Check for rotation first, so that the old file is read to its end before the new is opened.
    boolean isReplaced =
        current != null && Files.exists(path) && !Objects.equals(fileKey, fileKeyOf(path));
    if (!readChunk(lines) && current != null) {
      if (isReplaced) {
        if (line.size() > 0) {
          endLine(lines);
        }
        close(); // The next call opens the new file.
      } else if (current.size() < current.position()) {
        current.position(0); // The file was truncated.
        line.reset();
      }
    }
    return lines;
  }

  /** Reads one chunk and adds its lines. Returns whether it was full, so that more may follow. */
  private boolean readChunk(List<LogLine> lines) throws IOException {
    if (channel == null) {
      try {
        channel = FileChannel.open(path);
        fileKey = fileKeyOf(path);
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
    lastTimestamp = time != null && time.isAfter(lastTimestamp) ? time : lastTimestamp;
    if (filter.test(text)) {
      lines.add(
          new LogLine(name, lastTimestamp, text.endsWith("\r") ? text.stripTrailing() : text));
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
  private static @Nullable Object fileKeyOf(Path path) throws IOException {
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
