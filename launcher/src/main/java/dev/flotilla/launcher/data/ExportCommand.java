package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.KeyPage;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.ExchangeConnection;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "export",
    description = {
      "Prints the sharded keys with values, revisions and expiry times as JSON lines.",
      "flotilla import reads them, into this cluster or any other. A Redis collection has a line",
      "for every 1,000 elements.",
      "",
      "The etcd keyspace is not included. The export is not a point-in-time snapshot.",
      "It is complete only if the exit code is 0. Its last line has the number of keys, so that",
      "flotilla import can tell."
    },
    footer = {
      "  flotilla export > all.jsonl",
      "  flotilla export user/ | gzip > users.jsonl.gz",
      "  flotilla export | flotilla import --cluster http://other:8080"
    })
public final class ExportCommand implements Callable<Integer> {
  private static final int CHECK_EVERY = 1_000;

  /** Each collection needs a read of its own, so those of so many keys run together. */
  private static final int READ_AHEAD = 64;

  /**
   * @param read null for a string
   */
  private record Listed(StoredKey key, @Nullable CompletableFuture<KvAnswer> read) {}

  @Mixin private ClientOptions options = new ClientOptions();

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "The key prefix. Default: all keys.")
  private String prefix = "";

  private final Terminal terminal;

  public ExportCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    try (FlotillaClient client = options.connect();
        ExchangeConnection exchange = options.exchange()) {
      terminal.whenInterrupted("The export is incomplete.");
      ExportMarks.Writer out =
          new ExportMarks.Writer(new BufferedOutputStream(terminal.out(), 64 << 10));
      CollectionExport collections = new CollectionExport(exchange::send, out, terminal::problem);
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
          boolean isString = key.type().equals("string");
          ahead.add(new Listed(key, isString ? null : collections.begin(nameOf(key))));
          if (ahead.size() == READ_AHEAD) {
            write(ahead.remove(), client, collections);
          }
        }
      }
      for (Listed rest : ahead) {
        write(rest, client, collections);
      }
      out.finish();
      checkOutput(out.count());
      terminal.problem("%,d keys exported".formatted(out.count()));
      if (out.count() == 0) {
        PatternHint.print(prefix, terminal, options);
      }
    }
    return ExitCode.DONE;
  }

  private static ByteString nameOf(StoredKey key) {
    return ByteString.copyFrom(key.bytes());
  }

  private void write(Listed listed, FlotillaClient client, CollectionExport collections)
      throws IOException {
    ExportMarks.Writer out = collections.out();
    if (listed.read != null) {
      collections.write(nameOf(listed.key), listed.read.join(), () -> checkOutput(out.count()));
      return;
    }
    Optional<ExportedKey> whole = withValue(client, listed.key);
    if (whole.isPresent()) {
      out.add(whole.get());
    }
    if (out.count() % CHECK_EVERY == 0) {
      checkOutput(out.count());
    }
  }

  /** A PrintStream fails silently. */
  private void checkOutput(long keys) {
    if (terminal.out().checkError()) {
      throw CommandFailure.failed(
          "The output cannot be written, after %,d keys.".formatted(keys), "");
    }
  }

  /** Empty when the key was deleted after it was listed. */
  private Optional<ExportedKey> withValue(FlotillaClient client, StoredKey key) {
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
