package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.KeyPage;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.launcher.connect.ExchangeConnection;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.redis.dump.CollectionReader;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Lists the keys of an export with their small values, and reads ahead for the others. */
final class ExportListing {
  /** Each collection needs a read of its own, so those of so many keys run together. */
  private static final int READ_AHEAD = 64;

  /** What an export does with its keys. */
  interface Visitor {
    /** Whether {@link #visit} needs the answer to {@link CollectionReader#request}. */
    boolean needsRead(StoredKey key);

    void visit(StoredKey key, @Nullable KvAnswer read) throws IOException;
  }

  private record Listed(StoredKey key, @Nullable CompletableFuture<KvAnswer> read) {
    void pass(Visitor visitor) throws IOException {
      visitor.visit(key, read == null ? null : read.join());
    }
  }

  private ExportListing() {}

  static void visitAll(
      FlotillaClient client, ExchangeConnection exchange, String prefix, Visitor visitor)
      throws IOException, InterruptedException, ExecutionException {
    Queue<Listed> ahead = new ArrayDeque<>();
    Request.Scan scan = Request.scan(prefix).withValues();
    for (CompletableFuture<Outcome<KeyPage>> next = client.submit(scan); next != null; ) {
      if (Thread.interrupted()) { // the shell's Ctrl-C, which a page that has come would hide
        throw new InterruptedException();
      }
      KeyPage page = next.get().orElseThrow();
      // The nodes read the next page while this one is written.
      next = page.cursor().map(cursor -> client.submit(scan.after(cursor))).orElse(null);
      for (StoredKey key : page.keys()) {
        boolean isRead = visitor.needsRead(key);
        ahead.add(
            new Listed(key, isRead ? exchange.send(CollectionReader.request(nameOf(key))) : null));
        if (ahead.size() == READ_AHEAD) {
          ahead.remove().pass(visitor);
        }
      }
    }
    for (Listed rest : ahead) {
      rest.pass(visitor);
    }
  }

  static ByteString nameOf(StoredKey key) {
    return ByteString.copyFrom(key.bytes());
  }

  /** A PrintStream fails silently. */
  static void checkOutput(PrintStream out, long keys) {
    if (out.checkError()) {
      throw CommandFailure.failed(
          "The output cannot be written, after %,d keys.".formatted(keys), "");
    }
  }
}
