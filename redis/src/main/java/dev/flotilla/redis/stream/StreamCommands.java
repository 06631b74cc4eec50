package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.MissingCommands;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Registers all stream commands, and implements XADD, XTRIM and XSETID. An entry's payload is its
 * fields and values, encoded by {@link PackedStrings}.
 */
public final class StreamCommands {
  private static final String TRIM_SYNTAX =
      "(MAXLEN | MINID) [= | ~] threshold [LIMIT count] " + GroupReferences.SYNTAX;

  private static final ByteString AUTO_SEQUENCE_SUFFIX = ByteString.copyFromUtf8("-*");

  private StreamCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.STREAM);
    api.define(
            "XADD key [NOMKSTREAM] [" + TRIM_SYNTAX + "] (* | id) field value [field value ...]",
            "Appends an entry, and may remove the oldest ones.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.XADD))
        .runs(StreamCommands::xadd);
    api.define("XTRIM key " + TRIM_SYNTAX, "Removes the oldest entries.")
        .traits(WRITE, notifies(KeyEvent.XTRIM))
        .runs(StreamCommands::xtrim);
    api.define(
            "XSETID key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]",
            "Sets the stream's last id, which new ids must exceed.")
        .traits(WRITE, DENYOOM, FAST, notifiesEvenIfUnchanged(KeyEvent.XSETID))
        .runs(StreamCommands::xsetid);
    EntryDeletions.register(api);
    StreamReads.register(api);
    StreamInfo.register(api);
    ConsumerGroupCommands.register(api);
    GroupReads.register(api);
    PendingCommands.register(api);
    ClaimCommands.register(api);
  }

  /**
   * The ID argument of XADD, which is null for {@code *}, and not {@code exact} if the sequence
   * number must be generated.
   */
  private record RequestedId(TreeStream.@Nullable Id given, boolean exact) {
    static RequestedId parse(ByteString argument) {
      if (StreamIds.isSymbol(argument, '*')) {
        return new RequestedId(null, /* exact= */ false);
      }
      if (!argument.isEmpty() && Character.isLetter(argument.byteAt(0))) {
        MissingCommands.checkOption("XADD", argument);
      }
      if (argument.endsWith(AUTO_SEQUENCE_SUFFIX)) {
        ByteString first = argument.substring(0, argument.size() - 1);
        return new RequestedId(
            StreamIds.parse(first.concat(ByteString.copyFromUtf8("0")), 0), /* exact= */ false);
      }
      // The sequence number defaults to 0 if the ID has only milliseconds.
      return new RequestedId(StreamIds.parse(argument, 0), /* exact= */ true);
    }

    Id resolveAfter(Id last, long now) {
      if (last.equals(Id.MAX)) {
        throw new CommandError(
            "ERR The stream has exhausted the last possible ID, unable to add more items");
      }
      Id id = given == null ? new Id(now, 0) : given;
      if (id.compareTo(last) > 0) {
        return id;
      }
      Id next = last.next();
      if (given == null || (!exact && next.millis() == given.millis())) {
        return next;
      }
      throw new CommandError(
          "ERR The ID specified in XADD is equal or smaller than the target stream top item");
    }
  }

  private static Reply xadd(CommandContext context, List<ByteString> arguments) {
    Trimming trimming = new Trimming();
    boolean create = true;
    RequestedId requested = null;
    Options options = new Options(arguments, 2);
    while (requested == null && options.hasNext()) {
      if (options.take("NOMKSTREAM")) {
        create = false;
      } else if (!trimming.tryParseOption(options)) {
        requested = RequestedId.parse(options.next());
      }
    }
    trimming.validate(/* required= */ false);
    List<ByteString> fields = options.rest();
    if (requested == null || fields.isEmpty() || fields.size() % 2 != 0) {
      throw Errors.arity("xadd");
    }
    if (requested.exact && Id.MIN.equals(requested.given)) {
      throw new CommandError("ERR The ID specified in XADD must be greater than 0-0");
    }
    TreeStream stream = TreeStream.open(context, arguments.get(1));
    if (!create && !stream.exists()) {
      return Reply.NULL;
    }
    StreamHeader header = StreamHeader.decode(stream.header());
    Id id = requested.resolveAfter(header.lastId(), requested.given == null ? context.now() : 0);
    long added = header.entriesAdded() + 1;
    stream.append(id, StoredCollection.packEntry(context, fields));
    stream.header(new StreamHeader(id, added, header.maxDeletedId()).encode());
    if (trimming.apply(stream, added) > 0) {
      context.notifyKeyEvent(arguments.get(1), KeyEvent.XTRIM);
    }
    stream.purgeDestroyedGroupsAndSave();
    return StreamIds.reply(id);
  }

  private static Reply xtrim(CommandContext context, List<ByteString> arguments) {
    Trimming trimming = new Trimming();
    Options options = new Options(arguments, 2);
    while (options.hasNext()) {
      if (!trimming.tryParseOption(options)) {
        throw Errors.syntax();
      }
    }
    trimming.validate(/* required= */ true);
    TreeStream stream = TreeStream.open(context, arguments.get(1));
    long removed = trimming.apply(stream, StreamHeader.decode(stream.header()).entriesAdded());
    stream.save();
    return Reply.integer(removed);
  }

  private static Reply xsetid(CommandContext context, List<ByteString> arguments) {
    StreamHeader given = parseHeader(arguments);
    TreeStream stream = TreeStream.open(context, arguments.get(1));
    if (!stream.exists()) {
      throw Errors.noSuchKey();
    }
    StreamHeader old = StreamHeader.decode(stream.header());
    if (given.lastId().compareTo(old.maxDeletedId()) < 0) {
      throw new CommandError(
          "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
    }
    if (stream.countBelow(given.lastId(), /* orEqual= */ true) < stream.size()) {
      throw new CommandError(
          "ERR The ID specified in XSETID is smaller than the target stream top item");
    }
    if (given.entriesAdded() >= 0 && given.entriesAdded() < stream.size()) {
      throw new CommandError(
          "ERR The entries_added specified in XSETID is smaller than the target stream length");
    }
    long added = given.entriesAdded() < 0 ? old.entriesAdded() : given.entriesAdded();
    Id deleted = given.maxDeletedId().equals(Id.MIN) ? old.maxDeletedId() : given.maxDeletedId();
    // In Redis, XSETID is no change for WATCH.
    stream.setHeaderUnnoticed(new StreamHeader(given.lastId(), added, deleted).encode());
    stream.save();
    return Reply.OK;
  }

  /** Parses XSETID's arguments. ENTRIESADDED defaults to -1, and MAXDELETEDID to the minimum. */
  private static StreamHeader parseHeader(List<ByteString> arguments) {
    Id last = StreamIds.parse(arguments.get(2), 0);
    long added = -1;
    Id deleted = Id.MIN;
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      switch (options.keyword()) {
        case "ENTRIESADDED" -> {
          added = options.integer();
          if (added < 0) {
            throw new CommandError("ERR entries_added must be positive");
          }
        }
        case "MAXDELETEDID" -> {
          deleted = StreamIds.parse(options.next(), 0);
          if (last.compareTo(deleted) < 0) {
            throw new CommandError(
                "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
          }
        }
        default -> throw Errors.syntax();
      }
    }
    return new StreamHeader(last, added, deleted);
  }
}
