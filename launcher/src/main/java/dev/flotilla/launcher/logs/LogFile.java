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

/** One program's log, followed across log rotation. */
final class LogFile implements Closeable {
  private static final int CHUNK_BYTES = 64 << 10;

  /** A longer line is returned in pieces. */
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
   * @param name the program, as in n1
   * @param wanted selects the lines to return
   */
  LogFile(String name, Path path, Predicate<String> wanted) {
    this.name = name;
    this.path = path;
    this.wanted = wanted;
  }

  /**
   * The last lines, including those of rotated files.
   *
   * @param follow whether {@link #poll} continues from here; it then returns a line that is
   *     incomplete now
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
        continue; // already read: it was rotated in the meantime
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

  /** The lines added since the last call. Reads one chunk; the next call continues. */
  List<LogLine> poll() throws IOException {
    List<LogLine> lines = new ArrayList<>();
    FileChannel before = channel;
    // Checked before reading, so that all lines of the old file are read before the new one.
    boolean isReplaced = before != null && Files.exists(path) && !Objects.equals(key, keyOf(path));
    if (!read(lines) && before != null) {
      if (isReplaced) {
        if (line.size() > 0) {
          endLine(lines);
        }
        close(); // the next call opens the new file
      } else if (before.size() < before.position()) {
        before.position(0); // the file was truncated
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
    // Times never decrease. So lines keep their order when a clock is set back, and a stack trace
    // stays with its first line.
    last = time != null && time.isAfter(last) ? time : last;
    if (wanted.test(text)) {
      lines.add(new LogLine(name, last, text.endsWith("\r") ? text.stripTrailing() : text));
    }
  }

  /** The line's timestamp; null when it has none, as in a stack trace. */
  static @Nullable Instant timeOf(String line) {
    Matcher matcher = TIME.matcher(line);
    try {
      return matcher.find() ? OffsetDateTime.parse(matcher.group(1)).toInstant() : null;
    } catch (DateTimeException e) {
      return null;
    }
  }

  /** The file's identity in its file system; null when that has none. */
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
