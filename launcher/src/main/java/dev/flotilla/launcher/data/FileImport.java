package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.redis.dump.CollectionWriter;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Imports keys in batches. The writes of a batch run concurrently, so a repeated key starts a new
 * batch to make its last line win. The next batch is read while one is written. A Redis collection
 * that needs several writes is written alone.
 */
final class FileImport {
  private static final int MAX_KEYS = 4_000;

  /** Each of them is a command of its own. */
  private static final int MAX_TYPED_KEYS = 500;

  /** What an element takes beside its bytes, about. */
  private static final int ELEMENT_BYTES = 32;

  /** Limits memory. A larger value is sent alone. */
  private static final long MAX_BYTES = 8 << 20;

  private static final int MAX_CHECKED_BYTES = 16 << 20;

  /** A time in 1973. Seconds since 1970 stay below it until the year 5138. */
  private static final long LEAST_LIKELY_MILLIS = 100_000_000_000L;

  private final Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll;
  private final Function<KvRequest, CompletableFuture<KvAnswer>> exchange;
  private final IntSupplier level;
  private final boolean keepsExisting;
  private final LineWarnings warnings;
  private final RandomGenerator stamps = new SecureRandom();
  private final List<Request<WriteResult>> batch = new ArrayList<>();
  private final List<Integer> lines = new ArrayList<>();

  // The same for the batch's writes that the public client cannot make.
  private final List<KvRequest> typedBatch = new ArrayList<>();
  private final List<Integer> typedLines = new ArrayList<>();

  private final Set<ByteBuffer> keys = new HashSet<>();
  private @Nullable Running running;
  private @Nullable CollectionImport unfinished;
  private long bytes;
  private long written;
  private long kept;
  private long expired;

  /**
   * @param level of the cluster
   * @param keepsExisting whether keys that exist are left as they are
   */
  FileImport(
      Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll,
      Function<KvRequest, CompletableFuture<KvAnswer>> exchange,
      IntSupplier level,
      boolean keepsExisting,
      LineWarnings warnings) {
    this.warnings = warnings;
    this.exchange = exchange;
    this.level = level;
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
    if (file != null) {
      refuseOtherSources(file);
    }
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

  private static void refuseOtherSources(Path file) {
    if (Files.isDirectory(file)) {
      throw CommandFailure.failed(
          file + " is a folder, not an export.", "For a backup, see flotilla restore.");
    }
    String name = file.toString();
    if (name.matches("(rediss?|https?|s3):/.*") && !Files.exists(file)) {
      throw CommandFailure.failed(
          "Expected a file, found a URL.",
          "A Redis is named with --redis, and an etcd with --etcd. For a backup, see flotilla restore.");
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
    ExportReader reader;
    try {
      reader = new ExportReader(in);
    } catch (ExportReader.UnreadableException e) {
      throw CommandFailure.failed(e.getMessage() + ".", "Nothing was written.", e);
    }
    try {
      for (Optional<JsonNode> next = reader.next(); next.isPresent(); next = reader.next()) {
        if (!ExportMarks.isEmptyExport(next.get())) {
          add(reader.line(), next.get());
        }
      }
      flush();
      Optional<String> problem = reader.whyIncomplete();
      if (problem.isPresent() && !mayBePartial) {
        if (unfinished != null) {
          throw unfinished.abandon("The export is incomplete: " + problem.get());
        }
        throw incomplete(problem.get(), "Its %,d keys are written.".formatted(written));
      }
      finishCollection();
      return new Counts(written, kept, expired);
    } catch (ExportReader.UnreadableException e) {
      throw unreadable(String.valueOf(e.getMessage()), e);
    }
  }

  private CommandFailure unreadable(String problem, Exception cause) {
    flush();
    if (unfinished != null) {
      return unfinished.abandon(problem);
    }
    return CommandFailure.failed(
        problem + ".",
        (written + kept == 0 ? "Nothing was written." : "All lines before are written.")
            + " Fix the input and run the command again.",
        cause);
  }

  private void add(int line, JsonNode node) {
    long nowMillis = System.currentTimeMillis();
    if (ExportedPiece.isPiece(node)) {
      add(line, parse(line, () -> ExportedPiece.parse(node, nowMillis)), nowMillis);
    } else if (unfinished != null) {
      throw unfinished.brokenOff(line);
    } else {
      add(line, parse(line, () -> ExportedKey.parse(node, nowMillis)), nowMillis);
    }
  }

  private <T> T parse(int line, Supplier<T> parser) {
    try {
      return parser.get();
    } catch (IllegalArgumentException | DumpException e) {
      throw unreadable("Line %d is not an exported key: %s".formatted(line, e.getMessage()), e);
    }
  }

  private void add(int line, ExportedKey exported, long nowMillis) {
    byte[] key = exported.key();
    checkExpiry(line, exported.expiresAtMillis());
    if (exported.expiresBeyondTtl(nowMillis)) {
      List<Element> value = List.of(new Element.Value(ByteString.copyFrom(exported.value())));
      CollectionWriter writer =
          writer(ByteString.copyFrom(key), KeyType.STRING, exported.expiresAtMillis());
      addTyped(
          line,
          key,
          writer.whole(value, null, exported.revision()).orElseThrow(),
          exported.value().length);
      return;
    }
    Optional<Request.Put> put = exported.request(nowMillis);
    if (put.isEmpty()) {
      expired++;
      return;
    }
    makeRoom(key, exported.value().length);
    batch.add(keepsExisting ? put.get().ifAbsent() : put.get());
    lines.add(line);
  }

  private void add(int line, ExportedPiece piece, long nowMillis) {
    CollectionImport collection = unfinished;
    if (collection == null) {
      checkExpiry(line, piece.expiresAtMillis());
      CollectionWriter writer = writer(piece.key(), piece.type(), piece.expiresAtMillis());
      Optional<KvRequest> whole = parse(line, () -> whole(piece, writer, nowMillis));
      if (whole.isPresent()) {
        long size =
            piece.elements().stream().mapToLong(element -> element.bytes() + ELEMENT_BYTES).sum();
        addTyped(line, piece.key().toByteArray(), whole.get(), size);
        return;
      }
      if (piece.more() || !CollectionImport.hasExpired(piece, nowMillis)) {
        flush();
      }
      collection = new CollectionImport(piece, line, writer, nowMillis);
      unfinished = collection;
    }
    if (!collection.isContinuedBy(piece)) {
      throw collection.brokenOff(line);
    }
    collection.add(piece, line, System::currentTimeMillis);
    if (!piece.more()) {
      finishCollection();
    }
  }

  private void checkExpiry(int line, OptionalLong expiresAtMillis) {
    if (expiresAtMillis.orElse(Long.MAX_VALUE) < LEAST_LIKELY_MILLIS) {
      warnings.add(
          line,
          "The key has expired, because expires_at_millis counts milliseconds since 1970."
              + " Multiply seconds by 1000, or leave it out for a key that does not expire.");
    }
  }

  /** The one request for a collection that begins with this line, if it needs no other. */
  private static Optional<KvRequest> whole(
      ExportedPiece piece, CollectionWriter writer, long nowMillis) {
    if (piece.offset() != 0) {
      throw new IllegalArgumentException(
          "it has the offset %d, and the lines of its key with the elements before are missing"
              .formatted(piece.offset()));
    }
    return piece.more() || CollectionImport.hasExpired(piece, nowMillis)
        ? Optional.empty()
        : writer.whole(piece.elements(), piece.header(), piece.revision());
  }

  private CollectionWriter writer(ByteString key, KeyType type, OptionalLong expiresAtMillis) {
    return new CollectionWriter(
        request -> exchange.apply(request).join(),
        stamps,
        key,
        type,
        expiresAtMillis.orElse(0),
        keepsExisting,
        level.getAsInt());
  }

  private void finishCollection() {
    if (unfinished != null) {
      switch (unfinished.result()) {
        case WRITTEN -> written++;
        case KEPT -> kept++;
        case EXPIRED -> expired++;
      }
      unfinished = null;
    }
  }

  private void addTyped(int line, byte[] key, KvRequest write, long valueBytes) {
    makeRoom(key, valueBytes);
    typedBatch.add(write);
    typedLines.add(line);
  }

  private void makeRoom(byte[] key, long valueBytes) {
    long size = key.length + valueBytes;
    if (keys.size() == MAX_KEYS
        || typedBatch.size() == MAX_TYPED_KEYS
        || bytes + size > MAX_BYTES
        || keys.contains(ByteBuffer.wrap(key))) {
      send();
    }
    keys.add(ByteBuffer.wrap(key));
    bytes += size;
  }

  /** Starts to write the keys that were read, once all before them are written. */
  private void send() {
    awaitRunning();
    if (!keys.isEmpty()) {
      List<Request<WriteResult>> requests = List.copyOf(batch);
      List<KvRequest> typed = List.copyOf(typedBatch);
      running =
          new Running(
              Stream.concat(lines.stream(), typedLines.stream()).toList(),
              CompletableFuture.supplyAsync(
                  () -> execute(requests, typed), Thread::startVirtualThread));
    }
    List.of(batch, lines, typedBatch, typedLines).forEach(List::clear);
    keys.clear();
    bytes = 0;
  }

  private List<Outcome<WriteResult>> execute(
      List<Request<WriteResult>> requests, List<KvRequest> typed) {
    List<CompletableFuture<KvAnswer>> answers = typed.stream().map(exchange).toList();
    List<Outcome<WriteResult>> outcomes =
        new ArrayList<>(requests.isEmpty() ? List.of() : executeAll.apply(requests));
    answers.forEach(answer -> outcomes.add(outcomeOf(answer.join())));
    return outcomes;
  }

  private static Outcome<WriteResult> outcomeOf(KvAnswer answer) {
    KvAnswer cause = answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
    return switch (answer.outcome()) {
      case APPLIED -> new Outcome.Applied<>(new WriteResult(0, false));
      case UNKNOWN -> new Outcome.Unknown<>(Refusals.reason(cause));
      case NOT_APPLIED ->
          new Outcome.NotApplied<>(
              cause instanceof KvAnswer.ConditionFailed
                  ? Outcome.Reason.CONDITION
                  : Outcome.Reason.INVALID,
              Refusals.reason(cause));
    };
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
              .formatted(Collections.min(lines)));
    }
  }
}
