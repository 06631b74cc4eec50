package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Writes the lines of a Redis collection. */
record CollectionExport(
    Function<KvRequest, CompletableFuture<KvAnswer>> cluster,
    ExportMarks.Writer out,
    Consumer<String> warn) {

  /**
   * The key may have been deleted, or have become a string, since it was listed.
   *
   * @param begun the answer to {@link CollectionReader#request}
   * @param afterLine may throw, to end the export
   * @throws CommandFailure when it cannot be read
   */
  void write(ByteString key, KvAnswer begun, Runnable afterLine) throws IOException {
    try {
      Optional<CollectionReader> reader =
          CollectionReader.open(request -> cluster.apply(request).join(), key, begun);
      if (reader.isPresent()) {
        write(key, reader.get(), afterLine);
      }
    } catch (DumpException e) {
      throw CommandFailure.failed(
          "The key %s cannot be read: %s.".formatted(Refusals.printable(key), e.getMessage()),
          "The export is incomplete.",
          e);
    }
  }

  private void write(ByteString key, CollectionReader reader, Runnable afterLine)
      throws IOException {
    OptionalLong expiry =
        reader.expiresAtMillis() == 0
            ? OptionalLong.empty()
            : OptionalLong.of(reader.expiresAtMillis());
    long offset = 0;
    do {
      List<Element> elements = reader.next();
      if (reader.type() == KeyType.STRING) {
        byte[] value = ((Element.Value) elements.getFirst()).value().toByteArray();
        out.add(new ExportedKey(key.toByteArray(), value, reader.revision(), expiry));
      } else if (!elements.isEmpty() || reader.type().hasHeader()) {
        boolean more = reader.hasMore();
        CollectionHeader header = more ? null : reader.header();
        out.add(
            new ExportedPiece(
                key, reader.type(), offset, more, elements, header, reader.revision(), expiry));
      }
      offset += elements.size();
      afterLine.run();
    } while (reader.hasMore());
    if (reader.hasShifted()) {
      warn.accept(
          "warning: the list %s changed while it was read, so elements may be missing or repeated"
              .formatted(Refusals.printable(key)));
    }
  }
}
