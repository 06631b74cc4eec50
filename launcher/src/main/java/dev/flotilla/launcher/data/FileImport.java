package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.Request;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.redis.dump.CollectionWriter;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Imports JSON lines. A Redis collection that needs several writes is written alone. */
final class FileImport {
  /** A time in 1973. Seconds since 1970 stay below it until the year 5138. */
  private static final long LEAST_LIKELY_MILLIS = 100_000_000_000L;

  private final ImportTarget cluster;
  private final LineWarnings warnings;
  private final ImportBatches<Integer> batches;
  private @Nullable CollectionImport unfinished;

  // Of the keys that were in no batch.
  private long written;
  private long kept;
  private long expired;

  FileImport(ImportTarget cluster, LineWarnings warnings) {
    this.cluster = cluster;
    this.warnings = warnings;
    this.batches =
        new ImportBatches<>(
            cluster,
            (line, failure, firstLine) -> {
              throw CommandFailure.failed(
                  "The key of line %d %s.".formatted(line, failure.text()),
                  "All lines before %d are written. The same command may run again."
                      .formatted(firstLine));
            });
  }

  /** Numbers of keys written, skipped because they exist, and skipped because they expired. */
  record Counts(long written, long kept, long expired) {}

  /**
   * Imports a whole input. One that can be read twice is first checked to be complete.
   *
   * @param mayBePartial whether a part of an export is accepted
   * @throws CommandFailure when the export is incomplete, or a line is invalid or cannot be
   *     written. All earlier batches are written; the failed batch may be partly written
   */
  Counts read(ImportSource source, boolean mayBePartial) {
    if (source.isRepeatable()) {
      requireComplete(source.content());
    }
    return write(source.content(), mayBePartial);
  }

  private Counts counts() {
    return new Counts(written + batches.written(), kept + batches.kept(), expired);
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
      batches.flush();
      Optional<String> problem = reader.whyIncomplete();
      if (problem.isPresent() && !mayBePartial) {
        if (unfinished != null) {
          throw unfinished.abandon("The export is incomplete: " + problem.get());
        }
        throw incomplete(problem.get(), "Its %,d keys are written.".formatted(counts().written()));
      }
      finishCollection();
      return counts();
    } catch (ExportReader.UnreadableException e) {
      throw unreadable(String.valueOf(e.getMessage()), e);
    }
  }

  private CommandFailure unreadable(String problem, Exception cause) {
    batches.flush();
    if (unfinished != null) {
      return unfinished.abandon(problem);
    }
    return CommandFailure.failed(
        problem + ".",
        (counts().written() + counts().kept() == 0
                ? "Nothing was written."
                : "All lines before are written.")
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
    ByteString key = ByteString.copyFrom(exported.key());
    checkExpiry(line, exported.expiresAtMillis());
    if (exported.expiresBeyondTtl(nowMillis)) {
      List<Element> value = List.of(new Element.Value(ByteString.copyFrom(exported.value())));
      CollectionWriter writer = writer(key, KeyType.STRING, exported.expiresAtMillis());
      batches.add(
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
    batches.add(line, key, put.get(), exported.value().length);
  }

  private void add(int line, ExportedPiece piece, long nowMillis) {
    CollectionImport collection = unfinished;
    if (collection == null) {
      checkExpiry(line, piece.expiresAtMillis());
      CollectionWriter writer = writer(piece.key(), piece.type(), piece.expiresAtMillis());
      Optional<KvRequest> whole = parse(line, () -> whole(piece, writer, nowMillis));
      if (whole.isPresent()) {
        batches.add(line, piece.key(), whole.get(), ImportBatches.bytesOf(piece.elements()));
        return;
      }
      if (piece.more() || !CollectionImport.hasExpired(piece, nowMillis)) {
        batches.flush();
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
    return cluster.writer(key, type, expiresAtMillis.orElse(0));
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
}
