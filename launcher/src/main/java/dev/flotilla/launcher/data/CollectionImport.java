package dev.flotilla.launcher.data;

import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.redis.dump.CollectionWriter;
import dev.flotilla.redis.dump.DumpException;
import java.util.function.LongSupplier;

/** Writes a Redis collection that needs several writes, line by line. */
final class CollectionImport {
  enum Result {
    WRITTEN,
    KEPT,
    EXPIRED
  }

  private final ExportedPiece first;
  private final int firstLine;
  private final CollectionWriter writer;
  private Result result;
  private long elements;

  /** The lines of a key that has expired are only checked. */
  CollectionImport(ExportedPiece first, int line, CollectionWriter writer, long nowMillis) {
    this.first = first;
    this.firstLine = line;
    this.writer = writer;
    this.result = hasExpired(first, nowMillis) ? Result.EXPIRED : Result.WRITTEN;
  }

  static boolean hasExpired(ExportedPiece piece, long nowMillis) {
    return piece.expiresAtMillis().orElse(Long.MAX_VALUE) <= nowMillis;
  }

  Result result() {
    return result;
  }

  boolean isContinuedBy(ExportedPiece piece) {
    return piece.key().equals(first.key())
        && piece.type() == first.type()
        && piece.offset() == elements;
  }

  /**
   * @throws CommandFailure when it is not written
   */
  void add(ExportedPiece piece, int line, LongSupplier clockMillis) {
    elements += piece.elements().size();
    try {
      if (result != Result.WRITTEN || writer.append(piece.elements(), piece.header())) {
        return;
      }
    } catch (DumpException e) {
      throw abandon("Line %d was not imported: %s".formatted(line, e.getMessage()));
    }
    if (!writer.hasBegun()) {
      result = Result.KEPT;
    } else if (hasExpired(first, clockMillis.getAsLong())) {
      result = Result.EXPIRED;
    } else {
      throw abandon("Line %d was not imported: its key has changed meanwhile".formatted(line));
    }
  }

  CommandFailure brokenOff(int line) {
    return abandon(
        "Line %d does not continue the %s of line %d at the offset %d"
            .formatted(line, first.type().redisName(), firstLine, elements));
  }

  /** Takes back what is written, because {@code --if-absent} would keep half a collection. */
  CommandFailure abandon(String problem) {
    return CommandFailure.failed(
        problem + ".",
        "All lines before %d are written. ".formatted(firstLine)
            + (writer.discard()
                ? "The same command may run again."
                : "The key %s may lack elements; delete it before you run the command again."
                    .formatted(Refusals.printable(first.key()))));
  }
}
