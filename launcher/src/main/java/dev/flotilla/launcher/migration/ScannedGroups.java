package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.migration.RedisLink.command;
import static dev.flotilla.launcher.migration.RedisReplies.bytes;
import static dev.flotilla.launcher.migration.RedisReplies.integer;
import static dev.flotilla.launcher.migration.RedisReplies.item;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups of one stream of a server, which are read once, in pages.
 *
 * <p>They are written before the entries, because XCLAIM makes only an entry pending that exists,
 * and the source may have trimmed it. So each gets a placeholder in the empty stream for a moment.
 */
final class ScannedGroups {
  private static final int PAGE = 1_000;

  /**
   * @param facts what an equal copy has too, which leaves out times
   * @param writes the commands that add it to a stream without entries, and leave it so
   */
  record Page(List<List<ByteString>> facts, List<List<ByteString>> writes) {
    private Page() {
      this(new ArrayList<>(), new ArrayList<>());
    }
  }

  private final RedisLink link;
  private final ByteString key;
  private @Nullable Deque<Reply> groups;
  private ByteString group = ByteString.EMPTY;

  /** Of the group's next pending entries; null after its last. */
  private @Nullable String position;

  private @Nullable Reply refusal;

  ScannedGroups(RedisLink link, ByteString key) {
    this.link = link;
    this.key = key;
  }

  /** The error that has ended the reading, if one has. */
  @Nullable Reply refusal() {
    return refusal;
  }

  /** Null at the end. */
  @Nullable Page next() throws IOException, CopyException {
    Page page = new Page();
    if (groups == null) {
      groups = new ArrayDeque<>(list("XINFO", "GROUPS", key));
      page.writes.add(command("XADD", key, "MAXLEN", 0, "0-1", "", ""));
      page.writes.add(rewind());
    } else if (position != null) {
      addPending(page, position);
    } else if (!groups.isEmpty()) {
      addGroup(page, MissingFeatures.fields(groups.remove()));
    }
    return refusal == null && !page.writes.isEmpty() ? page : null;
  }

  private void addGroup(Page page, Map<String, Reply> fields) throws IOException, CopyException {
    group = bytes(fields.getOrDefault("name", Reply.NULL));
    ByteString lastId = bytes(fields.getOrDefault("last-delivered-id", Reply.NULL));
    List<ByteString> create = command("XGROUP", "CREATE", key, group, lastId);
    if (fields.get("entries-read") instanceof Reply.Int read) {
      create.addAll(command("ENTRIESREAD", read.value()));
    }
    page.facts.add(command(group, lastId));
    page.writes.add(create);
    for (Reply consumer : list("XINFO", "CONSUMERS", key, group)) {
      ByteString name = bytes(MissingFeatures.fields(consumer).getOrDefault("name", Reply.NULL));
      page.facts.add(command(name));
      page.writes.add(command("XGROUP", "CREATECONSUMER", key, group, name));
    }
    position = "-";
  }

  private void addPending(Page page, String from) throws IOException, CopyException {
    List<? extends Reply> entries = list("XPENDING", key, group, from, "+", PAGE);
    for (Reply entry : entries) {
      ByteString id = bytes(item(entry, 0));
      ByteString owner = bytes(item(entry, 1));
      long deliveries = integer(item(entry, 3));
      List<ByteString> claim = command("XCLAIM", key, group, owner, 0, id, "FORCE", "JUSTID");
      claim.addAll(command("IDLE", integer(item(entry, 2)), "RETRYCOUNT", deliveries));
      page.facts.add(command(id, owner, deliveries));
      page.writes.add(command("XADD", key, id, "", ""));
      page.writes.add(claim);
    }
    page.writes.add(command("XTRIM", key, "MAXLEN", 0));
    page.writes.add(rewind());
    position =
        entries.size() < PAGE
            ? null
            : CopiedType.after(bytes(item(entries.getLast(), 0)).toStringUtf8());
  }

  private List<ByteString> rewind() {
    return command("XSETID", key, "0-0", "ENTRIESADDED", 0);
  }

  private List<? extends Reply> list(Object... words) throws IOException, CopyException {
    Reply reply = link.ask(words);
    if (!(reply instanceof Reply.Failure)) {
      return RedisReplies.items(reply);
    }
    // A group that is destroyed while it is read counts as empty, until that change is copied.
    refusal = RedisReplies.text(reply).startsWith("NOGROUP") ? refusal : reply;
    return List.of();
  }
}
