package dev.flotilla.redis.hash;

import static dev.flotilla.redis.tree.StoredCollection.requireWithinSizeLimit;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.ExpiryCondition;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.TimeScale;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.LazyFieldExpiry;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.KeyEvent;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** Executes one call of a HEXPIRE variant, HPERSIST, HGETEX, HSETEX or HGETDEL. */
final class FieldWrites {
  static final Reply NO_FIELD = Reply.integer(-2);
  static final Reply NO_DEADLINE = Reply.integer(-1);
  private static final Reply DELETED = Reply.integer(2);

  private final CommandContext context;
  private final List<ByteString> arguments;
  private final ByteString key;
  private final TreeHash hash;
  private final Set<KeyEvent> events = new LinkedHashSet<>();
  private int newDeadlines;

  FieldWrites(CommandContext context, List<ByteString> arguments) {
    this.context = context;
    this.arguments = arguments;
    this.key = arguments.get(1);
    this.hash = LazyFieldExpiry.openHash(context, key);
  }

  /**
   * Returns the time by the clock of the key's Raft group, but no earlier than the time up to which
   * the hash's fields have already expired.
   */
  private long now() {
    return LazyFieldExpiry.now(context, key, hash);
  }

  private long origin(TimeScale scale) {
    return scale.origin(this::now, () -> context.aheadOf(key));
  }

  Reply hexpire(TimeScale scale) {
    FieldArguments parsed = new FieldArguments(arguments, this::origin).parseHexpire(scale);
    long deadline = parsed.deadline.orElseThrow();
    return applyToFields(
        parsed.fields,
        field ->
            parsed.conditions.stream()
                    .allMatch(condition -> condition.isSatisfied(field.expiresAtMillis(), deadline))
                ? expire(field, deadline)
                : Reply.ZERO);
  }

  Reply hpersist() {
    return applyToFields(FieldArguments.parseFieldsOnly(arguments), this::persist);
  }

  Reply hgetdel() {
    return getAndApply(FieldArguments.parseFieldsOnly(arguments), this::delete);
  }

  Reply hgetex() {
    FieldArguments parsed = new FieldArguments(arguments, this::origin).parseHgetex();
    return getAndApply(
        parsed.fields,
        field -> {
          // In HGETEX, this flag means PERSIST.
          if (parsed.hasPersistOrKeepTtl) {
            persist(field);
          } else {
            parsed.deadline.ifPresent(deadline -> expire(field, deadline));
          }
        });
  }

  /**
   * Implements HSETEX. The arguments are validated first because, unlike the other commands, HSETEX
   * reports an invalid argument before a wrong key type.
   */
  static Reply hsetex(CommandContext context, List<ByteString> arguments) {
    new FieldArguments(arguments, _ -> 0).parseHsetex();
    return new FieldWrites(context, arguments).setFields();
  }

  private Reply setFields() {
    FieldArguments parsed = new FieldArguments(arguments, this::origin).parseHsetex();
    boolean conditionFailed =
        parsed.conditions.contains(hash.exists() ? ExpiryCondition.NX : ExpiryCondition.XX);
    for (int i = 0; parsed.fieldsMustExist != null && i < parsed.fields.size(); i += 2) {
      conditionFailed |= parsed.fieldsMustExist != (hash.valueLength(parsed.fields.get(i)) >= 0);
    }
    if (conditionFailed) {
      return Reply.ZERO;
    }
    events.add(KeyEvent.HSET);
    for (Options pairs = new Options(parsed.fields, 0); pairs.hasNext(); ) {
      ByteString name = requireWithinSizeLimit(context, pairs.next());
      ByteString value = StoredCollection.requireValueWithinLimit(context, pairs.next());
      if (parsed.deadline.isPresent()) {
        expire(new HashField(name, value), parsed.deadline.getAsLong());
      } else {
        hash.put(name, value, parsed.hasPersistOrKeepTtl ? hash.deadlineOf(name) : 0);
      }
    }
    if (!hash.exists() && hash.isEmpty()) {
      // If the deadline is in the past, Redis creates the key and then deletes it.
      context.notifyKeyEvent(key, KeyEvent.NEW);
      events.add(KeyEvent.DEL);
    }
    return save(Reply.ONE);
  }

  private Reply applyToFields(List<ByteString> names, Function<HashField, Reply> change) {
    List<Reply> replies = new ArrayList<>(names.size());
    for (ByteString name : names) {
      HashField field = hash.field(name);
      replies.add(field == null ? NO_FIELD : change.apply(field));
    }
    return save(Reply.array(replies));
  }

  private Reply getAndApply(List<ByteString> names, Consumer<HashField> change) {
    return save(
        HashCommands.values(
            context,
            names,
            name -> {
              HashField field = hash.field(name);
              if (field == null) {
                return null;
              }
              change.accept(field);
              return field.value();
            }));
  }

  private Reply expire(HashField field, long deadline) {
    if (deadline <= now()) {
      delete(field);
      return DELETED;
    }
    hash.put(field.name(), field.value(), deadline);
    newDeadlines++;
    events.add(KeyEvent.HEXPIRE);
    return Reply.ONE;
  }

  private Reply persist(HashField field) {
    if (field.expiresAtMillis() == 0) {
      return NO_DEADLINE;
    }
    hash.put(field.name(), field.value());
    events.add(KeyEvent.HPERSIST);
    return Reply.ONE;
  }

  private void delete(HashField field) {
    hash.remove(field.name());
    events.add(KeyEvent.HDEL);
  }

  private Reply save(Reply reply) {
    if (newDeadlines > 0) {
      // Expired fields stay stored until a background task removes them. If most stored fields are
      // expired, remove some here, so that writers cannot outpace that task.
      LazyFieldExpiry.limitExpiredBacklog(hash, newDeadlines);
    }
    hash.save();
    events.forEach(event -> context.notifyKeyEvent(key, event));
    return reply;
  }
}
