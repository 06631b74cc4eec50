package dev.flotilla.transfer.jsonl;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.DamagedInputException;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.file.InputFile;
import java.util.Optional;
import java.util.OptionalLong;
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

  private final InputFile input;
  private final ExportReader reader;
  private final boolean allowPartial;
  private final LongSupplier clockMillis;

  private final CopyReport report;

  private final BiConsumer<Integer, String> lineWarnings;

  /** The most recent line of a collection that continues on further lines, otherwise null. */
  private @Nullable ExportedChunk unfinished;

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

  /** Refuses an incomplete export before anything is written, if the input can be read twice. */
  public static void check(InputFile input, CopyProgress progress) {
    Optional<String> problem =
        input.isRepeatable()
            ? ExportReader.incompleteReason(
                input.content(), lines -> progress.update(lines, input.fractionRead()))
            : Optional.empty();
    if (problem.isPresent()) {
      throw TransferException.failed(
          incompleteMessage(problem.get()), "Nothing was written." + PARTIAL_ADVICE);
    }
  }

  private static String incompleteMessage(String problem) {
    return "The export is incomplete: " + problem + ".";
  }

  @Override
  public double fractionRead() {
    return input.fractionRead();
  }

  @Override
  public @Nullable SourceKey next() {
    while (true) {
      readRemainingLines(null, _ -> {});
      JsonNode line = nextLine();
      if (line == null) {
        return null;
      }
      firstLine = reader.line();
      long now = clockMillis.getAsLong();
      SourceKey key =
          parse(() ->
              ExportedChunk.isChunk(line) ? parseCollection(line, now) : parseString(line, now));
      if (key.expiresAtMillis() == 0 || key.expiresAtMillis() > now) {
        return key;
      }
      report.count(CopyOutcome.EXPIRED);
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
          return readRemainingLines(first.header(), elements);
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

  /** Reads the current collection's remaining lines, and returns the header from the last. */
  private @Nullable CollectionHeader readRemainingLines(
      @Nullable CollectionHeader firstHeader, Consumer<Element> elements) {
    CollectionHeader header = firstHeader;
    for (ExportedChunk previous = unfinished; previous != null; previous = unfinished) {
      unfinished = null;
      JsonNode line = nextLine();
      if (line == null && previous.continued()) {
        throw damaged("The input ends within a value of the key of line " + firstLine, null);
      } else if (line == null) {
        break;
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
      header = chunk.header();
    }
    return header;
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
      throw damaged(String.valueOf(e.getMessage()), e);
    }
    Optional<String> problem = reader.incompleteReason();
    if (problem.isPresent() && !allowPartial) {
      throw new DamagedInputException(
          incompleteMessage(problem.get()),
          () ->
              "Its %,d keys are written.".formatted(report.total(CopyOutcome.COPIED))
                  + PARTIAL_ADVICE,
          null);
    }
    return null;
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
        problem + ".",
        () ->
            (report.total(CopyOutcome.COPIED) + report.total(CopyOutcome.KEPT) == 0
                    ? "Nothing was written."
                    : "All whole keys before are written.")
                + " Fix the input and run the command again.",
        cause);
  }
}
