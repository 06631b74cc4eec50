package dev.flotilla.redis.rdb;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.dump.WholeValue;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.LazyFieldExpiry;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NotReadYet;
import java.util.ArrayList;
import java.util.List;

/** The DUMP and RESTORE commands, which serialize and deserialize a value in Redis's RDB format. */
public final class DumpCommands {
  /** The CPU cost per element, in addition to the element's size. */
  private static final int ELEMENT_WORK = 64;

  /** The minimum storage overhead of an element in a B+tree page. */
  private static final int ELEMENT_OVERHEAD_BYTES = 2;

  /**
   * The memory limit for one consumer group. The size limits of payloads and replies are lower, so
   * they are reached first.
   */
  private static final long MAX_CONSUMER_GROUP_BYTES = 128 << 20;

  private DumpCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.GENERIC);
    api.define(
            "DUMP key",
            "Serializes a key's value for RESTORE, here and in Redis 7.0 or later. Fields that expire need Redis 7.4.")
        .traits(READONLY)
        .runs(DumpCommands::dump);
    api.define(
            "RESTORE key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]",
            "Creates a key from what DUMP has returned, here or in Redis. IDLETIME and FREQ have no effect.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.RESTORE))
        .runs(DumpCommands::restore);
  }

  private static RdbLimits limits(CommandContext context) {
    return new RdbLimits(context.valueSizes().maxBytes(), MAX_CONSUMER_GROUP_BYTES);
  }

  private static Reply dump(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(1);
    Item item = context.get(key);
    if (item != null && item.fieldExpiry() != null) {
      LazyFieldExpiry.openHash(context, key); // expires the fields that are due
      item = context.get(key);
    }
    if (item == null) {
      return Reply.NULL;
    }
    context.chargeWork(item.type() == KeyType.STRING ? 0 : StoredCollection.storedBytes(item));
    WholeValue whole =
        WholeValue.read(context, key, item)
            .withFieldsPostponed(item.fieldExpiry() == null ? 0 : -context.aheadOf(key));
    if (context.isDiscarded() && item.type() != KeyType.STRING) {
      throw NotReadYet.INSTANCE;
    }
    if (context.limits().isLarge() && !item.type().isString()) {
      // A large job must have enough memory left for the payload.
      context.limits().checkWriteSize(StoredCollection.storedBytes(item));
    }
    try (RdbValueWriter value = RdbValueWriter.forDump(whole.type(), limits(context))) {
      whole.elements().forEach(value::add);
      String problem = value.rejectionReason();
      if (problem != null) {
        throw new LimitExceeded("ERR the key cannot be dumped: " + problem);
      }
      return Reply.bulk(
          RdbPayload.write(
              value.hasExpiringFields() ? RdbPayload.VERSION_WITH_FIELD_EXPIRY : RdbPayload.VERSION,
              out -> value.writeTo(out.u8(value.typeCode()), whole.header())));
    }
  }

  private static Reply restore(CommandContext context, List<ByteString> arguments) {
    boolean replaces = false;
    boolean isAbsolute = false;
    boolean hasIdleTime = false;
    boolean hasFrequency = false;
    for (Options options = new Options(arguments, 4); options.hasNext(); ) {
      if (options.take("REPLACE")) {
        replaces = true;
      } else if (options.take("ABSTTL")) {
        isAbsolute = true;
      } else if (!hasFrequency && options.take("IDLETIME", 1)) {
        hasIdleTime = true;
        require(options.integer() >= 0, "ERR Invalid IDLETIME value, must be >= 0");
      } else if (!hasIdleTime && options.take("FREQ", 1)) {
        hasFrequency = true;
        require(options.integer() >>> 8 == 0, "ERR Invalid FREQ value, must be >= 0 and <= 255");
      } else {
        throw Errors.syntax();
      }
    }
    ByteString key = arguments.get(1);
    require(context.peek(key) == null || replaces, "BUSYKEY Target key name already exists.");
    // A discarded run is repeated after the key is fetched. Skip decoding until then.
    if (context.isDiscarded()) {
      throw NotReadYet.INSTANCE;
    }
    long ttl = Arguments.integer(arguments.get(2));
    require(ttl >= 0, "ERR Invalid TTL value, must be >= 0");
    long expiresAtMillis = ttl == 0 || isAbsolute ? ttl : ttl + context.now();
    if (expiresAtMillis < 0) {
      throw Errors.invalidExpireTime("restore");
    }
    try {
      WholeValue value = read(context, key, arguments.get(3));
      context.delete(key);
      value.withFieldsPostponed(context.aheadOf(key)).write(context, key);
    } catch (RdbException | DumpException e) {
      throw new CommandError("ERR Bad data format: " + e.getMessage());
    }
    if (expiresAtMillis != 0) {
      context.expire(key, expiresAtMillis);
    }
    return Reply.OK;
  }

  private static WholeValue read(CommandContext context, ByteString key, ByteString bytes) {
    context.chargeWork(bytes.size());
    RdbPayload payload =
        RdbPayload.parse(bytes)
            .orElseThrow(() -> new CommandError("ERR DUMP payload version or checksum are wrong"));
    // largeBody() is the same body with a much higher limit on decompressed bytes.
    RdbInput in = context.limits().isLarge() ? payload.largeBody() : payload.body();
    RdbValueReader reader =
        new RdbValueReader(
            in, payload.version(), limits(context), context.clockOf(key) - context.aheadOf(key));
    boolean[] isCopied = {false};
    in.beforeLargeAllocation(count -> {
      isCopied[0] = true;
      context.limits().checkWriteSize(count);
    });
    int code = in.u8();
    List<Element> elements = new ArrayList<>();
    long[] size = {0};
    RdbValue value =
        reader.read(
            code,
            element -> {
              if (Element.nameBytes(reader.typeOf(code), element) > context.maxValueBytes()) {
                throw new CommandError(
                    "ERR the value cannot be restored: a field or member is too long");
              }
              if (code != RdbCodes.STRING) {
                size[0] += element.bytes() + ELEMENT_OVERHEAD_BYTES;
                context.chargeWork(element.bytes() + ELEMENT_WORK);
                // Enforce the limit on the bytes that one command writes. A single element is
                // exempt, because the reader already limits its size.
                context.limits().checkWriteSize(elements.isEmpty() ? 0 : size[0]);
                if (context.limits().isLarge()) {
                  // Charge the decoded elements to the command's memory budget. They share the heap
                  // with the payload and the B+tree pages only briefly, so a third of the payload's
                  // size is discounted. That lets a balancer with 1 GiB of memory restore an
                  // uncompressed payload of 64 MiB.
                  context.limits().checkElementLimits(elements.size(), size[0] - bytes.size() / 3);
                }
              }

              elements.add(element);
            });
    if (value.rejectionReason() != null) {
      throw new CommandError("ERR the value cannot be restored: " + value.rejectionReason());
    }

    if ((value.isEmpty() && !value.hasExpiredFields()) || !in.isAtEnd()) {
      throw in.formatError(value.isEmpty() ? "it has no elements" : "more follows its end");
    }
    if (code == RdbCodes.STRING
        && !isCopied[0]
        && !context.inScript()
        && elements.getFirst().bytes() > context.maxValueBytes()) {
      context.limits().shareArgumentBytes(elements.getFirst().bytes());
    }
    return new WholeValue(reader.typeOf(code), elements, value.header());
  }

  private static void require(boolean condition, String error) {
    if (!condition) {
      throw new CommandError(error);
    }
  }
}
