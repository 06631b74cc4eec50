package dev.flotilla.transfer.resp;

import static dev.flotilla.transfer.resp.RedisLink.command;
import static dev.flotilla.transfer.resp.RedisReplies.bytes;
import static dev.flotilla.transfer.resp.RedisReplies.text;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Writes keys to the target server of a live migration: translates their changes into Redis
 * commands, and sends them in pipelines of bounded size. Expiry times of keys are sent as TTLs
 * instead of absolute times if the target's clock cannot be read.
 */
public final class RespWriter {
  private static final int MAX_PIPELINE_BYTES = 1 << 20;
  private static final int MAX_PIPELINE_COMMANDS = 1_000;

  /**
   * The size up to which elements are appended to a command. Even with one more element of maximum
   * size, the command stays within Flotilla's size limit for a single write.
   */
  private static final int MAX_COMMAND_BYTES = 256 << 10;

  private static final int MAX_COMMAND_ARGUMENTS = 1_000;

  private final RedisLink target;
  private final int maxValueBytes;

  private final TargetClock clock;

  private final List<List<ByteString>> commands = new ArrayList<>();

  /** The key of each queued command, to which an error reply is attributed. */
  private final List<ByteString> keys = new ArrayList<>();

  private final Map<ByteString, String> failures = new LinkedHashMap<>();

  private record ExpiryKey(ByteString key, long atMillis) {}

  /**
   * The hash fields for each key and expiry time. Their HPEXPIREAT commands are sent at the end of
   * the pipeline, so that each HSET can carry many fields.
   */
  private final Map<ExpiryKey, List<ByteString>> fieldsByExpiry = new LinkedHashMap<>();

  private int expiringFieldCount;
  private long pipelineBytes;
  private boolean isInTransaction;

  /** The name of the last queued command if more elements can be appended to it, or empty. */
  private String openCommand = "";

  private long commandBytes;

  public RespWriter(RedisLink target, int maxValueBytes, TargetClock clock) {
    this.target = target;
    this.maxValueBytes = maxValueBytes;
    this.clock = clock;
  }

  /** Returns the first failure of each key. Later writes of such a key are dropped. */
  Map<ByteString, String> failures() {
    return failures;
  }

  /** Queues the writes to one key as a MULTI, which is never split between two pipelines. */
  void inTransaction(ByteString key, Runnable writes) {
    if (failures.containsKey(key)) {
      return;
    }
    send(key, "MULTI");
    isInTransaction = true;
    writes.run();
    enqueueFieldExpiry();
    isInTransaction = false;
    commands.add(command(failures.containsKey(key) ? "DISCARD" : "EXEC"));
    keys.add(key);
    openCommand = "";
    flushIfLarge(pipelineBytes);
  }

  /** Deletes a key even if a write to it has failed. */
  void discard(ByteString key) {
    commands.add(command("DEL", key));
    keys.add(key);
    openCommand = "";
  }

  void setString(ByteString key, ByteString value, long expiresAtMillis) {
    checkSize(key, value);
    if (expiresAtMillis == 0) {
      send(key, "SET", key, value);
    } else if (clock.hasServerTime()) {
      send(key, "SET", key, value, "PXAT", expiresAtMillis);
    } else {
      send(key, "SET", key, value, "PX", Math.max(1, expiresAtMillis - clock.getAsLong()));
    }
    flushIfLarge(value.size());
  }

  /** Sends a large value at once, so that it has left the heap when the next one is read. */
  private void flushIfLarge(long valueBytes) {
    if (valueBytes > MAX_PIPELINE_BYTES) {
      flush();
    }
  }

  /**
   * Adds an element, or replaces the element with the same name. An entry that is made pending in a
   * consumer group must already exist in the stream.
   */
  void add(ByteString key, KeyType type, Element element) {
    switch (element) {
      case Element.Value(ByteString value) ->
          append(type == KeyType.LIST ? "RPUSH" : "SADD", key, value);
      case Element.Field(ByteString name, ByteString value, long expiresAtMillis) -> {
        append("HSET", key, name, value);
        expireField(key, name, expiresAtMillis);
      }
      case Element.Scored(ByteString member, double score) ->
          append("ZADD", key, ByteString.copyFromUtf8(Double.toString(score)), member);
      case Element.Entry entry -> {
        List<ByteString> add = command("XADD", key, entry.id());
        for (Element.Field field : entry.fields()) {
          checkSize(key, field.name(), field.value());
          add.add(field.name());
          add.add(field.value());
        }
        enqueue(key, add);
      }
      case Element.Group group -> {
        send(key, "XGROUP", "CREATE", key, group.group(), group.lastId());
        setConsumerGroupPosition(key, group);
      }
      case Element.Consumer consumer ->
          send(key, "XGROUP", "CREATECONSUMER", key, consumer.group(), consumer.name());
      case Element.Pending pending -> {
        List<ByteString> claim =
            command(
                "XCLAIM",
                key,
                pending.group(),
                pending.consumer(),
                0,
                pending.id(),
                "FORCE",
                "JUSTID");
        long time = Math.max(0, pending.deliveredAtMillis());
        claim.addAll(time == 0 ? command("TIME", 0) : command("IDLE", clock.getAsLong() - time));
        claim.addAll(command("RETRYCOUNT", pending.deliveries()));
        enqueue(key, claim);
      }
    }
    flushIfLarge(element.bytes());
  }

  void prepend(ByteString list, Element element) {
    append("LPUSH", list, ((Element.Value) element).value());
  }

  /** Gives an existing copy the expiry of its original. */
  void copyExpiry(RespKey original, RespKey copy) {
    if (original.expiresAtMillis() == 0 && copy.expiresAtMillis() != 0) {
      send(copy.name(), "PERSIST", copy.name());
    }
    expire(copy.name(), original.expiresAtMillis());
  }

  /** Removes an element from any collection except a list. */
  void remove(ByteString key, Element element) {
    switch (element) {
      case Element.Value value -> append("SREM", key, value.value());
      case Element.Field field -> append("HDEL", key, field.name());
      case Element.Scored scored -> append("ZREM", key, scored.member());
      case Element.Entry entry -> send(key, "XDEL", key, entry.id());
      case Element.Group group -> send(key, "XGROUP", "DESTROY", key, group.group());
      case Element.Consumer consumer ->
          send(key, "XGROUP", "DELCONSUMER", key, consumer.group(), consumer.name());
      case Element.Pending pending -> send(key, "XACK", key, pending.group(), pending.id());
    }
  }

  /**
   * Sets a consumer group's position. Must follow {@link #setStreamHeader}, because Redis 8.8 caps
   * entries-read at entries-added.
   */
  void setConsumerGroupPosition(ByteString key, Element.Group group) {
    List<ByteString> set = command("XGROUP", "SETID", key, group.group(), group.lastId());
    if (group.entriesRead() >= 0) {
      set.addAll(command("ENTRIESREAD", group.entriesRead()));
    }
    enqueue(key, set);
  }

  void setStreamHeader(ByteString key, StreamHeader header) {
    List<ByteString> set = command("XSETID", key, header.lastId());
    if (header.entriesAdded() >= 0) {
      set.addAll(
          command("ENTRIESADDED", header.entriesAdded(), "MAXDELETEDID", header.maxDeletedId()));
    }
    enqueue(key, set);
  }

  /** Sets a key's expiry time, unless {@code atMillis} is 0. */
  void expire(ByteString key, long atMillis) {
    if (atMillis != 0) {
      enqueue(
          key,
          clock.hasServerTime()
              ? command("PEXPIREAT", key, atMillis)
              : command("PEXPIRE", key, atMillis - clock.getAsLong()));
    }
  }

  private void expireField(ByteString key, ByteString field, long atMillis) {
    if (atMillis != 0 && !failures.containsKey(key)) {
      fieldsByExpiry
          .computeIfAbsent(new ExpiryKey(key, atMillis), _ -> new ArrayList<>())
          .add(field);
      pipelineBytes += key.size() + field.size();
      if (++expiringFieldCount == MAX_COMMAND_ARGUMENTS) {
        flush();
      }
    }
  }

  private void enqueueFieldExpiry() {
    fieldsByExpiry.forEach((expiry, fields) -> {
      commands.add(command("HPEXPIREAT", expiry.key, expiry.atMillis, "FIELDS", fields.size()));
      commands.getLast().addAll(fields);
      keys.add(expiry.key);
    });
    fieldsByExpiry.clear();
    expiringFieldCount = 0;
  }

  void send(ByteString key, Object... arguments) {
    enqueue(key, command(arguments));
  }

  private void checkSize(ByteString key, ByteString... arguments) {
    for (ByteString argument : arguments) {
      if (argument.size() > maxValueBytes) {
        failures.putIfAbsent(
            key, "it has a value above limits.value-bytes, %,d bytes".formatted(maxValueBytes));
      }
    }
  }

  private void append(String name, ByteString key, ByteString... arguments) {
    checkSize(key, arguments);
    long bytes = bytesOf(Arrays.asList(arguments));
    if (!openCommand.equals(name)
        || !keys.getLast().equals(key)
        || commandBytes + bytes > MAX_COMMAND_BYTES
        || commands.getLast().size() >= MAX_COMMAND_ARGUMENTS) {
      send(key, name, key);
    }
    if (!failures.containsKey(key)) {
      openCommand = name;
      Collections.addAll(commands.getLast(), arguments);
      commandBytes += bytes;
      pipelineBytes += bytes;
    }
  }

  private void enqueue(ByteString key, List<ByteString> command) {
    if (pipelineBytes >= MAX_PIPELINE_BYTES || commands.size() >= MAX_PIPELINE_COMMANDS) {
      flush();
    }
    if (!failures.containsKey(key)) {
      commands.add(command);
      keys.add(key);
      openCommand = "";
      commandBytes = bytesOf(command);
      pipelineBytes += commandBytes;
    }
  }

  /** Returns the size of the arguments plus an overhead for each, so that empty ones count too. */
  private static long bytesOf(List<ByteString> arguments) {
    long bytes = 0;
    for (ByteString argument : arguments) {
      bytes += argument.size() + Long.BYTES;
    }
    return bytes;
  }

  void flush() {
    if (isInTransaction) {
      return;
    }
    enqueueFieldExpiry();
    List<Reply> replies = target.pipeline(commands);
    List<ByteString> damaged = new ArrayList<>();
    for (int i = 0; i < replies.size(); i++) {
      if (!(replies.get(i) instanceof Reply.Array results)) {
        var _ = recordIfFailed(keys.get(i), replies.get(i));
        continue;
      }
      for (Reply result : results.items()) {
        if (recordIfFailed(keys.get(i), result)) {
          damaged.add(keys.get(i));
          break;
        }
      }
    }
    commands.clear();
    keys.clear();
    openCommand = "";
    pipelineBytes = 0;
    // EXEC does not roll back, and a part of a value could pass for a valid copy.
    if (!damaged.isEmpty()) {
      var _ = target.callForEachKey("DEL", damaged);
    }
  }

  private boolean recordIfFailed(ByteString key, Reply reply) {
    if (!(reply instanceof Reply.Failure failure) || failure.isError("BUSYGROUP")) {
      return false;
    }
    if (Stream.of("NOPERM", "READONLY", "MISCONF", "OOM").anyMatch(failure::isError)) {
      throw new RefusalException(target + " answered " + text(failure)).with(Cause.of(failure));
    }
    failures.putIfAbsent(key, text(failure));
    return true;
  }
}
