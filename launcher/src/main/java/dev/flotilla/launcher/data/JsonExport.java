package dev.flotilla.launcher.data;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.launcher.connect.ExchangeConnection;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Prints keys as JSON lines. */
final class JsonExport implements ExportListing.Visitor {
  private static final int CHECK_EVERY = 1_000;

  private final FlotillaClient client;
  private final Terminal terminal;
  private final ExportMarks.Writer out;
  private final CollectionExport collections;

  JsonExport(FlotillaClient client, ExchangeConnection exchange, Terminal terminal) {
    this.client = client;
    this.terminal = terminal;
    this.out = new ExportMarks.Writer(new BufferedOutputStream(terminal.out(), 64 << 10));
    this.collections = new CollectionExport(exchange::send, out, terminal::problem);
  }

  @Override
  public boolean needsRead(StoredKey key) {
    return !key.type().equals("string");
  }

  @Override
  public void visit(StoredKey key, @Nullable KvAnswer read) throws IOException {
    if (read != null) {
      collections.write(ExportListing.nameOf(key), read, this::checkOutput);
      return;
    }
    Optional<ExportedKey> whole = withValue(key);
    if (whole.isPresent()) {
      out.add(whole.get());
    }
    if (out.count() % CHECK_EVERY == 0) {
      checkOutput();
    }
  }

  /** Returns the number of keys. */
  long finish() throws IOException {
    out.finish();
    checkOutput();
    return out.count();
  }

  private void checkOutput() {
    ExportListing.checkOutput(terminal.out(), out.count());
  }

  /** Empty when the key was deleted after it was listed. */
  private Optional<ExportedKey> withValue(StoredKey key) {
    Optional<byte[]> value = key.value();
    return value.isPresent()
        ? Optional.of(ExportedKey.of(key.bytes(), value.get(), key.revision(), key.expiresAt()))
        : client
            .execute(Request.get(key.bytes())) // scans omit large values
            .map(found ->
                ExportedKey.of(
                    key.bytes(),
                    found.bytes(),
                    found.revision(),
                    found.timeToLive().map(left -> Instant.now().plus(left))));
  }
}
