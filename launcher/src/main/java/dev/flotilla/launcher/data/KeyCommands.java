package dev.flotilla.launcher.data;

import static dev.flotilla.launcher.connect.HttpApi.keyPath;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.DatabaseHint;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.connect.HttpApi.Response;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands {@code get}, {@code set}, {@code delete}, {@code cas} and {@code incr}. Each
 * annotated method is one command and returns its exit code.
 */
public interface KeyCommands {
  Terminal terminal();

  /** Read consistency levels, named as in the HTTP API. */
  enum Consistency {
    linearizable,
    lease,
    stale
  }

  @Command(
      name = "get",
      description = "Prints the value of a key. Exit code 3 when there is none.",
      footer = {
        "  flotilla get greeting",
        "  flotilla get -o json greeting      with the revision, for --if-revision",
        "  flotilla get --raw photo > photo.jpg"
      })
  default int get(
      @Mixin ClientOptions options,
      @Option(
              names = "--consistency",
              paramLabel = "LEVEL",
              defaultValue = "linearizable",
              description =
                  "linearizable (default), lease, or stale, which reads any replica's state.")
          Consistency consistency,
      @Option(names = "--raw", description = "Prints the value's bytes without a trailing newline.")
          boolean raw,
      @Parameters(paramLabel = "KEY", description = "The key.") String key) {
    HttpApi balancer = options.client();
    Response response = balancer.send("GET", keyPath(key, "consistency", consistency));
    if (response.isAbsent()) {
      // The user may have meant a key in the etcd keyspace, or a Redis key without its prefix.
      Optional<String> hint = KeyspaceHint.of(balancer, key);
      // This hint costs a key scan, so skip it when the caller is a script.
      if (hint.isEmpty() && terminal().isInteractive() && !options.json()) {
        hint = DatabaseHint.ofKey(balancer, key);
      }
      throw CommandFailure.notFound(
          "There is no key " + OneLine.printable(key) + ".", hint.orElse(""));
    }
    response.orFail(key);
    if (options.json()) {
      terminal().line(Json.text(document(key, response)));
      return ExitCode.DONE;
    }
    if (raw) {
      terminal().out().writeBytes(response.body());
      terminal().out().flush();
    } else {
      terminal().value(response.body());
    }
    return ExitCode.DONE;
  }

  /**
   * Builds the JSON output of a read. The value is given as text if it is UTF-8, and otherwise in
   * Base64 under a different field name.
   */
  private static Map<String, @Nullable Object> document(String key, Response response) {
    Optional<String> text = OneLine.utf8(response.body());
    String name = text.isPresent() ? "value" : "valueBase64";
    String value = text.orElseGet(() -> Base64.getEncoder().encodeToString(response.body()));
    Map<String, @Nullable Object> document =
        new LinkedHashMap<>(
            Json.object(
                "key",
                key,
                name,
                value,
                "revision",
                response.revision(),
                "group",
                response.group()));
    if (!response.changeRevision().isEmpty()) {
      document.put("changeRevision", response.changeRevision());
    }
    return document;
  }

  @Command(
      name = "set",
      description = "Sets a key. Returns once the write is durable on a majority of replicas.",
      footer = {
        "  flotilla set greeting hello",
        "  flotilla set greeting - < file           the value from standard input",
        "  flotilla set --ttl 30s session alive      expires after 30 seconds",
        "  flotilla set --if-absent lock me          exit code 4 when it exists",
        "  flotilla set --if-revision 7 counter 8    exit code 4 when it changed"
      })
  default int set(
      @Mixin ClientOptions options,
      @Option(
              names = "--if-revision",
              paramLabel = "REV",
              description = "Only if the key has this revision. Exit code 4 otherwise.")
          @Nullable String revision,
      @Option(
              names = "--if-absent",
              description = "Only if there is no such key. Exit code 4 when there is.")
          boolean ifAbsent,
      @Option(
              names = "--ttl",
              paramLabel = "TIME",
              description = "The key's time to live, as in 30s or 5m. Default: no expiry.")
          @Nullable String ttl,
      @Parameters(index = "0", paramLabel = "KEY", description = "The key.") String key,
      @Parameters(
              index = "1",
              paramLabel = "VALUE",
              description = "The value; - reads it from standard input.")
          String value) {
    if (ifAbsent && revision != null) {
      throw CommandFailure.usage("--if-absent and --if-revision exclude each other.", "");
    }
    byte[] bytes = ValueInput.bytes(value);
    String path = keyPath(key, "ttl", ttl);
    return printWriteResult(
        options,
        key,
        options.client().send("PUT", path, preconditionHeaders(ifAbsent, revision), bytes));
  }

  /** Returns the headers for a write that requires an absent key, a revision, or neither. */
  private static Map<String, String> preconditionHeaders(
      boolean absent, @Nullable String revision) {
    if (revision != null) {
      return Map.of("If-Match", "\"" + revision.replace("\"", "") + "\"");
    }
    return absent ? Map.of("If-None-Match", "*") : Map.of();
  }

  private int printWriteResult(ClientOptions options, String key, Response response) {
    boolean created = response.orFail(key).status() == 201;
    options.print(
        terminal(),
        Json.object(
            "key",
            key,
            "created",
            created,
            "revision",
            response.revision(),
            "group",
            response.group()),
        (created ? "created" : "replaced") + ", revision " + response.revision());
    return ExitCode.DONE;
  }

  @Command(
      name = "delete",
      description = {
        "Deletes a key, or all keys with a prefix. Exit code 3 if a single key is absent.",
        "",
        "With --prefix or --all it prints how many keys it deleted, which may be none. That is not",
        "a transaction: a key that is written concurrently may remain."
      },
      footer = {
        "  flotilla delete greeting",
        "  flotilla delete --if-revision 7 greeting    exit code 4 when it changed",
        "  flotilla delete --prefix session/           all keys that begin with session/",
        "  flotilla delete --all                       every sharded key"
      })
  default int delete(
      @Mixin ClientOptions options,
      @Option(
              names = "--if-revision",
              paramLabel = "REV",
              description = "Only if the key has this revision. Exit code 4 otherwise.")
          @Nullable String revision,
      @Option(names = "--prefix", description = "Deletes all keys that begin with KEY.")
          boolean prefix,
      @Option(names = "--all", description = "Deletes every sharded key. Takes no KEY.")
          boolean all,
      @Parameters(arity = "0..1", paramLabel = "KEY", description = "The key, or the prefix.")
          @Nullable String key) {
    if (prefix || all) {
      return deleteMany(options, key == null ? "" : key, all, revision);
    }
    if (key == null) {
      throw CommandFailure.usage("Which key? KEY is missing.", "As in: flotilla delete greeting");
    }
    Map<String, String> condition = preconditionHeaders(/* absent= */ false, revision);
    Response response =
        options.client().send("DELETE", keyPath(key), condition, HttpApi.EMPTY_BODY);
    Optional<String> hint = PatternHint.of(key);
    if (response.isAbsent() && hint.isPresent()) {
      throw CommandFailure.notFound(
          "There is no key " + OneLine.printable(key) + ".",
          hint.get() + " See flotilla delete --prefix.");
    }
    var _ = response.orFail(key);
    options.print(
        terminal(), Json.object("key", key, "deleted", true, "group", response.group()), "deleted");
    return ExitCode.DONE;
  }

  private int deleteMany(
      ClientOptions options, String prefix, boolean all, @Nullable String revision) {
    if (revision != null) {
      throw CommandFailure.usage("--if-revision is for one key, not for --prefix or --all.", "");
    }
    // An unset shell variable must not empty the database.
    if (prefix.isEmpty() != all) {
      throw CommandFailure.usage(
          all ? "--all takes no KEY." : "The prefix is empty.",
          "For some keys: flotilla delete --prefix PREFIX. For every key: flotilla delete --all");
    }
    terminal()
        .setInterruptNotice("Some keys may be deleted. Repeat the command to delete the rest.");
    long deleted = PrefixDelete.run(options.client(), prefix);
    options.print(
        terminal(),
        Json.object("prefix", prefix, "deleted", deleted),
        "deleted " + deleted + (deleted == 1 ? " key" : " keys"));
    if (deleted == 0) {
      PatternHint.print(prefix, terminal(), options);
    }
    return ExitCode.DONE;
  }

  @Command(
      name = "incr",
      description = {
        "Adds to a counter and prints the sum. A missing key starts at 0.",
        "",
        "A counter is a 64-bit decimal integer; exit code 1 when the value is something else,",
        "4 when the sum would be outside the bounds or overflow. An existing counter keeps its TTL."
      },
      footer = {
        "  flotilla incr visits",
        "  flotilla incr stock -3 --min 0          exit code 4 when fewer than 3 are left",
        "  flotilla incr --ttl 1m calls/alice      a new counter expires after a minute",
        "  flotilla incr -o json visits            with the revision"
      })
  default int incr(
      @Mixin ClientOptions options,
      @Option(
              names = "--ttl",
              paramLabel = "TIME",
              description =
                  "Time to live of a newly created counter, as in 30s or 5m. Default: no expiry.")
          @Nullable String ttl,
      @Option(names = "--min", paramLabel = "N", description = "Minimum sum allowed.")
          @Nullable Long min,
      @Option(names = "--max", paramLabel = "N", description = "Maximum sum allowed.")
          @Nullable Long max,
      @Parameters(index = "0", paramLabel = "KEY", description = "The key.") String key,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "BY",
              defaultValue = "1",
              description = "The increment; may be negative. Default: 1.")
          long by) {
    String path = keyPath(key, "add", by, "min", min, "max", max, "ttl", ttl);
    Response added = options.client().send("POST", path).orFail(key);
    String sum = new String(added.body(), StandardCharsets.US_ASCII);
    options.print(
        terminal(),
        Json.object(
            "key",
            key,
            "value",
            Long.parseLong(sum),
            "created",
            added.status() == 201,
            "revision",
            added.revision(),
            "group",
            added.group()),
        sum);
    return ExitCode.DONE;
  }

  @Command(
      name = "cas",
      customSynopsis = {
        "flotilla cas [OPTIONS] KEY EXPECTED NEW",
        "flotilla cas [OPTIONS] --absent KEY NEW"
      },
      description = {
        "Sets a key only if it has the expected value (atomic compare-and-set).",
        "",
        "Exit code 4 if the value differs or changes concurrently, 3 if the key does not exist. As",
        "with set, the new value expires only with --ttl."
      },
      footer = {
        "  flotilla cas state ready running         exit code 4 unless it was ready",
        "  flotilla cas --absent lock me            exit code 4 when there is a lock",
        "  flotilla cas --ttl 30s lock me me        extends the lock for 30 seconds",
        "  flotilla cas config old - < file         the new value from standard input",
        "  flotilla cas -- offset -x -y             values that begin with a dash"
      })
  default int cas(
      @Mixin ClientOptions options,
      @Option(
              names = "--absent",
              description = "Only if there is no such key, instead of an EXPECTED value.")
          boolean absent,
      @Option(
              names = "--ttl",
              paramLabel = "TIME",
              description = "The new value's time to live, as in 30s or 5m. Default: no expiry.")
          @Nullable String ttl,
      @Parameters(index = "0", paramLabel = "KEY", description = "The key.") String key,
      @Parameters(
              index = "1",
              paramLabel = "EXPECTED",
              description = "The expected value. Omit it with --absent.")
          String second,
      @Parameters(
              index = "2",
              arity = "0..1",
              paramLabel = "NEW",
              description = "The new value; - reads it from standard input.")
          @Nullable String third) {
    // The second and third arguments are EXPECTED and NEW. With --absent, the second is NEW.
    if (absent == (third != null)) {
      throw CommandFailure.usage(
          absent
              ? "With --absent there is no EXPECTED value."
              : "Which new value? Expected KEY EXPECTED NEW.",
          "As in: flotilla cas KEY EXPECTED NEW, or: flotilla cas --absent KEY NEW");
    }
    byte[] value = ValueInput.bytes(third == null ? second : third);
    HttpApi api = options.client();
    String revision = absent ? null : revisionWithValue(api, key, second);
    Response response =
        api.send("PUT", keyPath(key, "ttl", ttl), preconditionHeaders(absent, revision), value);
    if (response.status() == 412) {
      throw compareFailed(
          key,
          absent
              ? "There is a key " + key + " already"
              : key + " had the expected value at revision " + revision + " and was changed since");
    }
    return printWriteResult(options, key, response);
  }

  /** Returns a key's revision, or throws {@link CommandFailure} if it has another value. */
  private static String revisionWithValue(HttpApi api, String key, String expected) {
    Response current = api.send("GET", keyPath(key));
    if (current.isAbsent()) {
      throw CommandFailure.notFound(
          "There is no key " + OneLine.printable(key) + ".",
          "To create it: flotilla cas --absent KEY NEW");
    }
    if (!Arrays.equals(current.orFail(key).body(), expected.getBytes(StandardCharsets.UTF_8))) {
      throw compareFailed(
          key, "The value of " + key + " is another one (revision " + current.revision() + ")");
    }
    return current.revision();
  }

  private static CommandFailure compareFailed(String key, String message) {
    return new CommandFailure(
        ExitCode.COMPARE_FAILED,
        OneLine.printable(message) + "; it was left as it is.",
        "Its current value: flotilla get " + ShellWords.operand(key));
  }
}
