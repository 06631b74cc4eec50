package dev.flotilla.launcher.data;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "export",
    description = {
      "Prints the sharded keys with values, revisions and expiry times as JSON lines.",
      "flotilla import reads them, into this cluster or any other.",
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
  public Integer call() throws IOException {
    try (FlotillaClient client = options.connect()) {
      terminal.whenInterrupted("The export is incomplete.");
      ExportMarks.Writer out =
          new ExportMarks.Writer(new BufferedOutputStream(terminal.out(), 64 << 10));
      Iterable<StoredKey> keys = client.scan(Request.scan(prefix).withValues())::iterator;
      for (StoredKey key : keys) {
        Optional<ExportedKey> whole = withValue(client, key);
        if (whole.isPresent()) {
          out.add(whole.get());
        }
        if (out.count() % CHECK_EVERY == 0) {
          checkOutput(out.count());
        }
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
