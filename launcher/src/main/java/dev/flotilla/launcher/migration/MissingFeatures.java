package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.migration.RedisLink.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Finds what a source uses and this cluster lacks, where no type or value shows it. */
final class MissingFeatures {
  private static final String EXPIRING = "its fields are copied, but here none of them expires";
  private static final int PIPELINE_BYTES = 1 << 20;

  /** What a field and its answer take beside the field's name, about. */
  private static final int WORD_BYTES = 64;

  private MissingFeatures() {}

  /** The search indexes, each as a name and a reason. */
  static List<String> ofServer(RedisLink source) throws IOException, CopyException {
    List<String> found = new ArrayList<>();
    if (source.ask("FT._LIST") instanceof Reply.Array indexes) {
      for (Reply index : indexes.items()) {
        found.add("the search index " + RedisReplies.text(index) + ": there is no search here");
      }
    }
    return found;
  }

  static Map<String, Reply> fields(Reply pairs) throws CopyException {
    List<? extends Reply> items = RedisReplies.items(pairs);
    Map<String, Reply> fields = new HashMap<>();
    for (int i = 0; i + 1 < items.size(); i += 2) {
      fields.put(RedisReplies.text(items.get(i)), items.get(i + 1));
    }
    return fields;
  }

  /** Whether {@link #expiringFields} is worth its reads in this database. */
  static boolean mayExpireFields(RedisLink source, SourceState state, int database)
      throws IOException, CopyException {
    long hashes = state.hashesWithExpiringFields(database).orElse(-1L);
    if (hashes >= 0) {
      return hashes > 0;
    }
    // A server that has the command misses its arguments.
    return !(source.ask("HTTL") instanceof Reply.Failure refusal)
        || RedisReplies.text(refusal).contains("wrong number");
  }

  /** The hashes among these keys that have a field with a time to live, each with its reason. */
  static Map<ByteString, String> expiringFields(RedisLink source, List<ByteString> names)
      throws IOException, CopyException {
    Map<ByteString, String> found = new LinkedHashMap<>();
    List<ScannedKey> hashes = hashes(source, names);
    while (!hashes.isEmpty()) {
      List<ScannedKey> unfinished = new ArrayList<>();
      List<List<ByteString>> questions = new ArrayList<>();
      long bytes = 0;
      for (ScannedKey hash : hashes) {
        List<List<ByteString>> page = hash.nextPage();
        if (page == null) {
          continue;
        }
        unfinished.add(hash);
        if (!page.isEmpty()) {
          List<ByteString> question = command("HTTL", hash.name(), "FIELDS", page.size());
          page.forEach(field -> question.add(field.getFirst()));
          questions.add(question);
          bytes += question.stream().mapToLong(word -> word.size() + WORD_BYTES).sum();
        }
        if (bytes > PIPELINE_BYTES) {
          ask(source, questions, found);
          bytes = 0;
        }
      }
      ask(source, questions, found);
      hashes = unfinished.stream().filter(hash -> !found.containsKey(hash.name())).toList();
    }
    return found;
  }

  private static List<ScannedKey> hashes(RedisLink source, List<ByteString> names)
      throws IOException, CopyException {
    List<Reply> types = source.each("TYPE", names);
    List<ByteString> hashes =
        IntStream.range(0, names.size())
            .filter(i -> RedisReplies.text(types.get(i)).equals("hash"))
            .mapToObj(names::get)
            .toList();
    return ScannedKey.open(source, hashes).stream()
        .filter(key -> key.type() == CopiedType.HASH)
        .toList();
  }

  private static void ask(
      RedisLink source, List<List<ByteString>> questions, Map<ByteString, String> found)
      throws IOException, CopyException {
    List<Reply> replies = source.pipeline(questions);
    for (int i = 0; i < replies.size(); i++) {
      ByteString key = questions.get(i).get(1);
      String error = RedisReplies.text(replies.get(i));
      if (replies.get(i) instanceof Reply.Array times) {
        if (times.items().stream()
            .anyMatch(t -> t instanceof Reply.Int left && left.value() >= 0)) {
          found.put(key, EXPIRING);
        }
      } else if (replies.get(i) instanceof Reply.Failure && !error.startsWith("WRONGTYPE")) {
        found.put(key, "its fields are copied, but HTTL does not tell if they expire: " + error);
      }
    }
    questions.clear();
  }
}
