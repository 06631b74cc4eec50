package dev.flotilla.launcher.data;

import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Imports keys in batches. The writes of a batch run concurrently, so a repeated key starts a new
 * batch to make its last line win. The next batch is read while one is written.
 */
final class FileImport {
  private static final int MAX_KEYS = 4_000;

  /** Limits memory. A larger value is sent alone. */
  private static final long MAX_BYTES = 8 << 20;

  private static final int MAX_CHECKED_BYTES = 16 << 20;

  private final Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll;
  private final boolean keepsExisting;
  private final List<Request<WriteResult>> batch = new ArrayList<>();
  private final List<Integer> lines = new ArrayList<>();
  private final Set<ByteBuffer> keys = new HashSet<>();
  private @Nullable Running running;
  private long bytes;
  private long written;
  private long kept;
  private long expired;

  /**
   * @param keepsExisting whether keys that exist are left as they are
   */
  FileImport(
      Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll,
      boolean keepsExisting) {
    this.executeAll = executeAll;
    this.keepsExisting = keepsExisting;
  }

  /** Numbers of keys written, skipped because they exist, and skipped because they expired. */
  record Counts(long written, long kept, long expired) {}

  /**
   * Imports a whole input. A file, and a stream of up to 16 MiB, is first checked to be complete.
   *
   * @param file null or - = standard input
   * @param mayBePartial whether a part of an export is accepted
   * @throws CommandFailure when the export is incomplete, or a line is invalid or cannot be
   *     written. All earlier batches are written; the failed batch may be partly written
   */
  Counts read(@Nullable Path file, Supplier<InputStream> standardInput, boolean mayBePartial)
      throws IOException {
    try (InputStream in = ValueInput.open(file, standardInput)) {
      if (mayBePartial) {
        return write(in, true);
      }
      if (file != null && !ValueInput.isStandardInput(file) && Files.isRegularFile(file)) {
        // Where opening /dev/stdin shares the position with it, a channel can still rewind.
        try (SeekableByteChannel channel = Files.newByteChannel(file)) {
          long start = channel.position();
          requireComplete(Channels.newInputStream(channel));
          channel.position(start);
        }
        return write(in, false);
      }
      byte[] start = in.readNBytes(MAX_CHECKED_BYTES);
      if (start.length < MAX_CHECKED_BYTES) {
        requireComplete(new ByteArrayInputStream(start));
        return write(new ByteArrayInputStream(start), false);
      }
      return write(new SequenceInputStream(new ByteArrayInputStream(start), in), false);
    }
  }

  private static void requireComplete(InputStream in) {
    Optional<String> problem = ExportReader.whyIncomplete(in);
    if (problem.isPresent()) {
      throw incomplete(problem.get(), "Nothing was written.");
    }
  }

  private static CommandFailure incomplete(String problem, String effect) {
    return CommandFailure.failed(
        "The export is incomplete: " + problem + ".",
        effect + " Export again, or accept a part of an export with --partial.");
  }

  private Counts write(InputStream in, boolean mayBePartial) {
    try {
      ExportReader reader = new ExportReader(in);
      for (Optional<JsonNode> next = reader.next(); next.isPresent(); next = reader.next()) {
        if (!ExportMarks.isEmptyExport(next.get())) {
          add(reader.line(), next.get());
        }
      }
      flush();
      Optional<String> problem = reader.whyIncomplete();
      if (problem.isPresent() && !mayBePartial) {
        throw incomplete(problem.get(), "Its %,d keys are written.".formatted(written));
      }
      return new Counts(written, kept, expired);
    } catch (ExportReader.UnreadableException e) {
      throw unreadable(String.valueOf(e.getMessage()), e);
    }
  }

  private CommandFailure unreadable(String problem, Exception cause) {
    flush();
    return CommandFailure.failed(
        problem + ".",
        "All lines before are written. Fix the input and run the command again.",
        cause);
  }

  private void add(int line, JsonNode node) {
    long nowMillis = System.currentTimeMillis();
    ExportedKey exported;
    try {
      exported = ExportedKey.parse(node, nowMillis);
    } catch (IllegalArgumentException e) {
      throw unreadable("Line %d is not an exported key: %s".formatted(line, e.getMessage()), e);
    }
    Optional<Request.Put> put = exported.request(nowMillis);
    if (put.isEmpty()) {
      expired++;
      return;
    }
    byte[] key = exported.key();
    long size = (long) key.length + exported.value().length;
    if (batch.size() == MAX_KEYS
        || bytes + size > MAX_BYTES
        || keys.contains(ByteBuffer.wrap(key))) {
      send();
    }
    batch.add(keepsExisting ? put.get().ifAbsent() : put.get());
    lines.add(line);
    keys.add(ByteBuffer.wrap(key));
    bytes += size;
  }

  /** Starts to write the keys that were read, once all before them are written. */
  private void send() {
    awaitRunning();
    if (!batch.isEmpty()) {
      List<Request<WriteResult>> requests = List.copyOf(batch);
      running =
          new Running(
              List.copyOf(lines),
              CompletableFuture.supplyAsync(
                  () -> executeAll.apply(requests), Thread::startVirtualThread));
    }
    batch.clear();
    lines.clear();
    keys.clear();
    bytes = 0;
  }

  private void flush() {
    send();
    awaitRunning();
  }

  private void awaitRunning() {
    Running sent = running;
    if (sent == null) {
      return;
    }
    running = null;
    List<Outcome<WriteResult>> outcomes = sent.outcomes().join();
    for (int i = 0; i < outcomes.size(); i++) {
      switch (outcomes.get(i)) {
        case Outcome.Applied<WriteResult> _ -> written++;
        case Outcome.NotApplied<WriteResult> rejected
            when rejected.reason() == Outcome.Reason.CONDITION ->
            kept++;
        case Outcome.NotApplied<WriteResult> rejected ->
            throw sent.failed(i, "was not written", rejected.message());
        case Outcome.Unknown<WriteResult> unknown ->
            throw sent.failed(i, "may or may not have been written", unknown.message());
      }
    }
  }

  /** A batch that is being written, with the line of each key. */
  private record Running(
      List<Integer> lines, CompletableFuture<List<Outcome<WriteResult>>> outcomes) {
    CommandFailure failed(int key, String outcome, String message) {
      return CommandFailure.failed(
          "The key of line %d %s: %s.".formatted(lines.get(key), outcome, message),
          "All lines before %d are written. The same command may run again."
              .formatted(lines.getFirst()));
    }
  }
}
