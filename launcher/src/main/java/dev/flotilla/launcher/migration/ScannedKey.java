package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.migration.RedisLink.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** One key of a server, which is read once from its start to its end. */
final class ScannedKey {
  /** Where times to live are copied, not instants, they differ by the time that a write takes. */
  private static final Duration EXPIRY_TOLERANCE = Duration.ofSeconds(5);

  private static final int FIRST_PAGE = 100;
  private static final int MAX_PAGE = 1_000;

  private final RedisLink link;
  private final ByteString name;
  private final long readAtNanos = System.nanoTime();
  private final Map<String, String> streamFacts = new HashMap<>();
  private @Nullable CopiedType type;
  private @Nullable String problem;
  private @Nullable ScannedGroups groups;
  private long ttlMillis = -1;

  /** 0 unless the server tells it, as Redis does from 7.0 on. */
  private long expiresAtMillis;

  private @Nullable String position = CopiedType.START;
  private int pageSize = FIRST_PAGE;
  private Reply readAhead = RedisLink.NO_ROOM;

  private ScannedKey(RedisLink link, ByteString name) {
    this.link = link;
    this.name = name;
  }

  /** Reads the types, the times to live and the first pages in two round trips. */
  static List<ScannedKey> open(RedisLink link, List<ByteString> names)
      throws IOException, CopyException {
    List<List<ByteString>> commands = new ArrayList<>();
    for (ByteString name : names) {
      commands.add(command("TYPE", name));
      commands.add(command("PTTL", name));
    }
    List<Reply> replies = link.pipeline(commands);
    List<ScannedKey> keys = new ArrayList<>();
    List<ScannedKey> present = new ArrayList<>();
    commands.clear();
    for (int i = 0; i < names.size(); i++) {
      ScannedKey key = new ScannedKey(link, names.get(i));
      key.describe(replies.get(2 * i), replies.get(2 * i + 1));
      keys.add(key);
      if (key.type != null) {
        present.add(key);
        commands.add(key.type.read(key.name, CopiedType.START, FIRST_PAGE, key.lastId()));
      }
    }
    List<ScannedKey> expiring = present.stream().filter(ScannedKey::expires).toList();
    expiring.forEach(key -> commands.add(command("PEXPIRETIME", key.name)));
    replies = link.pipeline(commands);
    for (int i = 0; i < present.size(); i++) {
      present.get(i).readAhead = replies.get(i);
    }
    for (int i = 0; i < expiring.size(); i++) {
      expiring.get(i).expiresAtMillis =
          replies.get(present.size() + i) instanceof Reply.Int at ? Math.max(0, at.value()) : 0;
    }
    return keys;
  }

  private void describe(Reply kind, Reply ttl) throws IOException, CopyException {
    if (kind instanceof Reply.Failure || ttl instanceof Reply.Failure) {
      refused(kind instanceof Reply.Failure ? kind : ttl);
      return;
    }
    String typeName = RedisReplies.text(kind);
    ttlMillis = RedisReplies.integer(ttl);
    if (typeName.equals("none") || ttlMillis < -1) {
      return;
    }
    type = CopiedType.named(typeName).orElse(null);
    if (type == null) {
      problem = "it has the type " + typeName + ", which belongs to a module";
    } else if (type == CopiedType.STREAM) {
      Reply facts = link.pipeline(List.of(command("XINFO", "STREAM", name))).getFirst();
      if (facts instanceof Reply.Array pairs) {
        for (int i = 0; i + 1 < pairs.items().size(); i += 2) {
          streamFacts.put(
              RedisReplies.text(pairs.items().get(i)), RedisReplies.text(pairs.items().get(i + 1)));
        }
        boolean hasGroups = !streamFacts.getOrDefault("groups", "0").equals("0");
        groups = hasGroups ? new ScannedGroups(link, name) : null;
      } else {
        refused(facts);
      }
    }
  }

  private void refused(Reply failure) {
    String text = RedisReplies.text(failure);
    // A key that is replaced while it is read counts as absent, until its change is copied.
    if (!text.startsWith("WRONGTYPE") && !text.equals("ERR no such key")) {
      problem = "it cannot be read: " + text;
    }
    type = null;
  }

  ByteString name() {
    return name;
  }

  /** Null if the key is absent or has a {@link #problem}. Reading a page may change it. */
  @Nullable CopiedType type() {
    return type;
  }

  /** Why the key cannot be read. */
  @Nullable String problem() {
    return problem;
  }

  boolean isAbsent() {
    return type == null && problem == null;
  }

  boolean expires() {
    return ttlMillis >= 0;
  }

  long millisLeft() {
    return ttlMillis - Duration.ofNanos(System.nanoTime() - readAtNanos).toMillis();
  }

  /**
   * The command that gives a copy its expiry: the same instant if both clocks agree, and otherwise
   * the same time to live.
   */
  List<ByteString> expiry(OptionalLong targetMillis) {
    long sourceMillis = expiresAtMillis - millisLeft();
    return expiresAtMillis > 0
            && targetMillis.isPresent()
            && Math.abs(sourceMillis - targetMillis.getAsLong()) < EXPIRY_TOLERANCE.toMillis() / 2
        ? command("PEXPIREAT", name, expiresAtMillis)
        : command("PEXPIRE", name, millisLeft());
  }

  /** Whether it is right for the other server not to have this key. */
  boolean isGoneOrAboutTo() {
    return type == null || (expires() && millisLeft() <= EXPIRY_TOLERANCE.toMillis());
  }

  /** The next part of a stream's consumer groups; null at the end. */
  ScannedGroups.@Nullable Page nextOfGroups() throws IOException, CopyException {
    ScannedGroups.Page page = groups == null ? null : groups.next();
    Reply refusal = groups == null ? null : groups.refusal();
    if (refusal != null) {
      refused(refusal);
    }
    return page;
  }

  /** The next elements; null at the end. */
  @Nullable List<List<ByteString>> nextPage() throws IOException, CopyException {
    CopiedType kind = type;
    String from = position;
    if (kind == null || from == null) {
      return null;
    }
    Reply reply = readAhead;
    readAhead = RedisLink.NO_ROOM;
    for (boolean smaller = false; isTooLarge(reply); smaller = true) {
      if (smaller && pageSize == 1) {
        break;
      }
      pageSize = smaller ? Math.max(1, pageSize / 8) : Math.min(MAX_PAGE, pageSize * 2);
      reply = link.pipeline(List.of(kind.read(name, from, pageSize, lastId()))).getFirst();
    }
    if (reply instanceof Reply.Failure) {
      refused(reply);
      return null;
    }

    CopiedType.Page page = kind.page(reply, from, pageSize);
    position = page.next();
    return page.elements();
  }

  /** For this program, or for a port of Flotilla. */
  private static boolean isTooLarge(Reply page) {
    return page.equals(RedisLink.NO_ROOM)
        || (page instanceof Reply.Failure
            && RedisReplies.text(page).matches(".*(exceeds the limit|reply takes more than).*"));
  }

  /** The command that gives a stream its last id and its counters. */
  List<ByteString> streamEnd() {
    List<ByteString> set = command("XSETID", name, lastId());
    String added = streamFacts.get("entries-added");
    String deleted = streamFacts.get("max-deleted-entry-id");
    if (added != null && deleted != null) {
      set.addAll(command("ENTRIESADDED", added, "MAXDELETEDID", deleted));
    }
    return set;
  }

  private String lastId() {
    return streamFacts.getOrDefault("last-generated-id", "0-0");
  }

  /** Whether both have the same type, expiry and elements. It reads them. */
  boolean matches(ScannedKey other) throws IOException, CopyException {
    if (problem != null || other.problem != null) {
      return false;
    }
    if (isGoneOrAboutTo() && other.isGoneOrAboutTo() && (type == null || other.type == null)) {
      return true;
    }
    return type == other.type
        && expires() == other.expires()
        && (!expires()
            || Math.abs(millisLeft() - other.millisLeft()) <= EXPIRY_TOLERANCE.toMillis())
        && lastId().equals(other.lastId())
        && digest() == other.digest()
        && problem == null;
  }

  /** A sum over the elements, because two servers scan a set in different orders. */
  private long digest() throws IOException, CopyException {
    boolean ordered = Objects.requireNonNull(type).isOrdered();
    MessageDigest hash = sha256();
    ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
    long sum = 0;
    long index = 0;
    for (var page = nextCompared(); page != null; page = nextCompared()) {
      for (List<ByteString> element : page) {
        hash.update(number.putLong(0, ordered ? index++ : 0).array());
        for (ByteString word : element) {
          hash.update(number.putLong(0, word.size()).array());
          hash.update(word.asReadOnlyByteBuffer());
        }
        sum += ByteBuffer.wrap(hash.digest()).getLong();
      }
    }
    return sum;
  }

  private @Nullable List<List<ByteString>> nextCompared() throws IOException, CopyException {
    ScannedGroups.Page ofGroups = nextOfGroups();
    return ofGroups == null ? nextPage() : ofGroups.facts();
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
