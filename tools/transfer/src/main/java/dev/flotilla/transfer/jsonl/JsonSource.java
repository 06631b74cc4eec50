package dev.flotilla.transfer.jsonl;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.dump.ValueEncoder;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.DamagedInputException;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceItem;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.file.InputFile;
import dev.flotilla.transfer.file.ScratchFiles;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Reads the keys of a JSON Lines export for an import, skipping expired keys. A collection is
 * exported in chunks of elements, one per line.
 */
public final class JsonSource implements KeySource {

  private static final String PARTIAL_ADVICE =
      " Export again, or accept a part of an export with --partial.";

  private static final long MAX_REVISION = (1L << 53) - 1;

  private final InputFile input;
  private final ExportReader reader;
  private final boolean allowPartial;
  private final LongSupplier clockMillis;

  private final CopyReport report;

  private final BiConsumer<Integer, String> lineWarnings;

  /** The most recent line of a collection that continues on further lines, otherwise null. */
  private @Nullable ExportedChunk unfinished;

  private @Nullable RepeatedKeys repeated;
  private int firstLine;

  /** The pieces of a large element that have been read so far, joined. */
  private @Nullable Element pieces;

  public JsonSource(
      InputFile input,
      boolean allowPartial,
      LongSupplier clockMillis,
      CopyReport report,
      BiConsumer<Integer, String> lineWarnings) {
    this.input = input;
    this.allowPartial = allowPartial;
    this.clockMillis = clockMillis;
    this.report = report;
    this.lineWarnings = lineWarnings;
    try {
      this.reader = new ExportReader(input.content());
    } catch (ExportReader.UnreadableException e) {
      throw TransferException.failed(e.getMessage() + ".", "Nothing was written.", e);
    }
  }

  /**
   * Reads the whole input, so that a bad line or an incomplete export is refused before anything is
   * written. The input must be readable twice.
   */
  public static RepeatedKeys check(InputFile input, LongSupplier clock, CopyProgress progress) {
    JsonSource source =
        new JsonSource(input, /* allowPartial= */ false, clock, CopyReport.silent(), (_, _) -> {});
    RepeatedKeys repeated = new RepeatedKeys(input.size());
    try {
      long keys = 0;
      for (SourceItem item = source.next(); item != null; item = source.next()) {
        if (item instanceof SourceKey key) {
          source.checkValue(key);
          repeated.add(key);
          progress.update(++keys, input.fractionRead());
        }
      }
    } catch (DamagedInputException e) {
      throw e.toTransferException();
    }
    return repeated;
  }

  private void checkValue(SourceKey key) {
    try {
      if (key.name().isEmpty()) {
        throw new DumpException("its name is empty");
      }
      if (key.revision() < 0 || (key.type() == KeyType.STRING && key.revision() > MAX_REVISION)) {
        throw new DumpException("its revision is out of range");
      }
      if (key.type() == KeyType.STREAM) {
        // Only the elements of a stream can contradict each other.
        try (ValueEncoder value =
            new ValueEncoder(key.type(), new SplittableRandom(0), ScratchFiles.ofSystem())) {
          value.allow(ValueSizes.STANDARD);
          var _ = value.finish(key.value().read(value::add));
        }
      } else if (key.type() != KeyType.STRING) {
        boolean[] isEmpty = {true};
        key.value().read(_ -> isEmpty[0] = false);
        if (isEmpty[0]) {
          throw new DumpException("it has no elements");
        }
      }
    } catch (DumpException e) {
      throw damaged("The key of line %d is invalid: %s".formatted(key.line(), e.getMessage()), e);
    } catch (UncheckedIOException e) {
      throw ScratchFiles.ofSystem().failure(key, e);
    }
  }

  /** Makes the source return only the last of a key's repetitions. */
  public void skipSuperseded(RepeatedKeys keys) {
    repeated = keys;
  }

  @Override
  public long highestRevision() {
    return reader.markers.highestRevision();
  }

  @Override
  public double fractionRead() {
    return input.fractionRead();
  }

  @Override
  public @Nullable SourceKey next() {
    while (true) {
      var _ = readRemainingLines(_ -> {});
      JsonNode line = nextLine();
      if (line == null) {
        return null;
      }
      firstLine = reader.line();
      long now = clockMillis.getAsLong();
      SourceKey key =
          parse(() ->
              ExportedChunk.isChunk(line) ? parseCollection(line, now) : parseString(line, now));
      if (key.expiresAtMillis() != 0 && key.expiresAtMillis() <= now) {
        report.count(CopyOutcome.EXPIRED);
      } else if (repeated == null || !repeated.isSuperseded(key)) {
        return line.has("ttl") ? key.withRelativeExpiry() : key;
      }
    }
  }

  private SourceKey parseString(JsonNode line, long now) {
    ExportedKey key = ExportedKey.parse(line, now);
    return new SourceKey(
        ByteString.copyFrom(key.key()),
        KeyType.STRING,
        expiry(key.expiresAtMillis()),
        key.revision(),
        firstLine,
        SourceKey.Value.ofString(UnsafeByteOperations.unsafeWrap(key.value())));
  }

  private SourceKey parseCollection(JsonNode line, long now) {
    ExportedChunk first = ExportedChunk.parse(line, now);
    if (first.offset() != 0) {
      throw new IllegalArgumentException(
          "it has the offset %d, and the lines of its key with the elements before are missing"
              .formatted(first.offset()));
    }
    unfinished = first.more() ? first : null;
    pieces = null;
    return new SourceKey(
        first.key(),
        first.type(),
        expiry(first.expiresAtMillis()),
        first.revision(),
        firstLine,
        elements -> {
          pass(first, elements);
          ExportedChunk last = first.more() ? readRemainingLines(elements) : first;
          if (last == null) {
            report.omit(SourceKey.describe(first.key()), "the input ends within its value");
            throw new AbandonedValueException();
          }
          return last.header();
        });
  }

  /** Passes a line's elements on, but holds the pieces of a large one back until it is whole. */
  private void pass(ExportedChunk chunk, Consumer<Element> elements) {
    for (Element element : chunk.elements()) {
      Element start = pieces;
      Element joined = start == null ? element : parse(() -> ElementPieces.join(start, element));
      pieces = chunk.continued() ? joined : null;
      if (!chunk.continued()) {
        elements.accept(joined);
      }
    }
  }

  /** Reads the current key's remaining lines. Returns the last, or null if the input lacks it. */
  private @Nullable ExportedChunk readRemainingLines(Consumer<Element> elements) {
    ExportedChunk last = null;
    for (ExportedChunk previous = unfinished; previous != null; previous = unfinished) {
      unfinished = null;
      JsonNode line = nextLine();
      if (line == null) {
        return null;
      }
      ExportedChunk chunk =
          ExportedChunk.isChunk(line) ? parse(() -> ExportedChunk.parse(line, 0)) : null;
      long offset = previous.offset() + previous.elements().size();
      if (chunk == null
          || !chunk.key().equals(previous.key())
          || chunk.type() != previous.type()
          || chunk.offset() != offset) {
        throw damaged(
            "Line %d does not continue the %s of line %d at the offset %d"
                .formatted(reader.line(), previous.type().redisName(), firstLine, offset),
            null);
      }
      unfinished = chunk.more() ? chunk : null;
      pass(chunk, elements);
      last = chunk;
    }
    return last;
  }

  private long expiry(OptionalLong given) {
    if (given.orElse(Long.MAX_VALUE) < LineFields.MIN_PLAUSIBLE_MILLIS) {
      lineWarnings.accept(
          firstLine,
          "The key has expired, because expires_at_millis counts milliseconds since 1970."
              + " Multiply seconds by 1000, or leave it out for a key that does not expire.");
    }
    return given.isPresent() ? Math.max(1, given.getAsLong()) : 0;
  }

  private @Nullable JsonNode nextLine() {
    try {
      for (Optional<JsonNode> next = reader.next(); next.isPresent(); next = reader.next()) {
        // Skip the placeholder line that an export without keys consists of.
        if (!ExportMarkers.isEmptyExport(next.get())) {
          return next.get();
        }
      }
    } catch (ExportReader.UnreadableException e) {
      throw reader.sawMarkers() && !allowPartial
          ? incomplete(String.valueOf(e.getMessage()), e)
          : damaged(String.valueOf(e.getMessage()), e);
    }
    Optional<String> problem = reader.incompleteReason();
    if (problem.isPresent() && !allowPartial) {
      throw incomplete(problem.get(), null);
    }
    return null;
  }

  private DamagedInputException incomplete(String problem, @Nullable Exception cause) {
    return new DamagedInputException(
        "The export is incomplete: " + problem + ".", () -> writtenSoFar() + PARTIAL_ADVICE, cause);
  }

  private String writtenSoFar() {
    return report.total(CopyOutcome.COPIED) == 0
        ? "Nothing was written."
        : "All whole keys before are written.";
  }

  private <T> T parse(Supplier<T> parser) {
    try {
      return parser.get();
    } catch (IllegalArgumentException e) {
      throw damaged(
          "Line %d is not an exported key: %s".formatted(reader.line(), e.getMessage()), e);
    }
  }

  private DamagedInputException damaged(String problem, @Nullable Exception cause) {
    return new DamagedInputException(
        problem + ".", () -> writtenSoFar() + " Fix the input and run the command again.", cause);
  }
}
