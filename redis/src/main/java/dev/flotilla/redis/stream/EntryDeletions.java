package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.GroupReferences.Policy;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Executes one XDEL, XDELEX or XACKDEL, which delete stream entries by ID. */
final class EntryDeletions {
  private static final String SYNTAX = GroupReferences.SYNTAX + " IDS numids id [id ...]";
  private static final Reply NOT_FOUND = Reply.integer(-1);
  private static final Reply DELETED = Reply.ONE;
  private static final Reply STILL_REFERENCED = Reply.integer(2);

  private record Request(Policy policy, List<ByteString> ids) {
    static Request parse(Options options) {
      Policy policy = null;
      List<ByteString> ids = null;
      while (options.hasNext()) {
        if (options.take("IDS", 1)) {
          long count =
              options.integer(1, Long.MAX_VALUE, "ERR Number of IDs must be a positive integer");
          if (count > options.remaining()) {
            throw new CommandError("ERR The `numids` parameter must match the number of arguments");
          }
          ids = options.next(count);
        } else if (policy == null && options.takeOneOf(Policy.ALL) instanceof Policy given) {
          policy = given;
        } else {
          throw Errors.syntax();
        }
      }
      if (ids == null) {
        throw new CommandError("ERR IDS option is required");
      }
      return new Request(policy == null ? Policy.KEEPREF : policy, ids);
    }
  }

  private final CommandContext context;
  private final ByteString key;
  private final TreeStream stream;

  /** Finds the entries that a consumer group has yet to read or acknowledge. Created lazily. */
  private @Nullable GroupReferences references;

  private long deleted;

  private EntryDeletions(CommandContext context, List<ByteString> arguments) {
    this.context = context;
    this.key = arguments.get(1);
    this.stream = TreeStream.open(context, key);
  }

  static void register(CommandTable.Builder api) {
    api.define("XDEL key id [id ...]", "Removes entries.")
        .traits(WRITE, FAST)
        .runs((context, arguments) -> new EntryDeletions(context, arguments).xdel(arguments));
    api.define(
            "XDELEX key " + SYNTAX,
            "Removes entries. DELREF also ends their pending state, and ACKED keeps those that a group still needs.")
        .traits(WRITE, FAST)
        .runs((context, arguments) -> new EntryDeletions(context, arguments).xdelex(arguments));
    api.define(
            "XACKDEL key group " + SYNTAX, "Acknowledges entries, and removes them as XDELEX does.")
        .traits(WRITE, FAST)
        .runs((context, arguments) -> new EntryDeletions(context, arguments).xackdel(arguments));
  }

  /** Executes XDEL. As in the other two commands, a missing sequence number is 0. */
  private Reply xdel(List<ByteString> arguments) {
    if (stream.exists()) {
      arguments
          .subList(2, arguments.size())
          .forEach(id -> delete(StreamIds.parse(id, 0), Policy.KEEPREF));
    }
    return save(Reply.integer(deleted));
  }

  private Reply xdelex(List<ByteString> arguments) {
    Request request = Request.parse(new Options(arguments, 2));
    List<Reply> replies = new ArrayList<>();
    for (ByteString id : request.ids) {
      replies.add(stream.exists() ? delete(StreamIds.parse(id, 0), request.policy) : NOT_FOUND);
    }
    return save(Reply.array(replies));
  }

  private Reply xackdel(List<ByteString> arguments) {
    Request request = Request.parse(new Options(arguments, 3));
    OpenConsumerGroup group = OpenConsumerGroup.find(stream, arguments.get(2));
    if (group == null) {
      return Reply.array(Collections.nCopies(request.ids.size(), NOT_FOUND));
    }
    List<Reply> replies = new ArrayList<>();
    for (ByteString argument : request.ids) {
      Id id = StreamIds.parse(argument, 0);
      if (group.pending.remove(id)) {
        Reply result = delete(id, request.policy);
        replies.add(result.equals(NOT_FOUND) ? DELETED : result);
      } else {
        replies.add(NOT_FOUND);
      }
    }
    return save(Reply.array(replies));
  }

  /** Deletes one entry, as far as the policy allows. */
  private Reply delete(Id id, Policy policy) {
    if (policy == Policy.ACKED && references().isReferenced(id)) {
      return STILL_REFERENCED;
    }
    if (policy == Policy.DELREF) {
      references().remove(id);
    }
    if (!stream.remove(id)) {
      return NOT_FOUND;
    }
    deleted++;
    StreamHeader header = StreamHeader.decode(stream.header());
    if (id.compareTo(header.maxDeletedId()) > 0) {
      stream.header(new StreamHeader(header.lastId(), header.entriesAdded(), id).encode());
    }
    return DELETED;
  }

  private GroupReferences references() {
    if (references == null) {
      references = new GroupReferences(stream);
    }
    return references;
  }

  private Reply save(Reply reply) {
    stream.save();
    if (deleted > 0) {
      context.notifyKeyEvent(key, KeyEvent.XDEL);
    }
    return reply;
  }
}
