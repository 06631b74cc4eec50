package dev.flotilla.redis.sort;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.NotReadYet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses and executes one SORT or SORT_RO command. */
final class Sorting {
  /** The CPU cost of sorting one element or looking up one value, in equivalent bytes. */
  private static final int ELEMENT_COST = 64;

  private static final Comparator<ByteString> BYTE_ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** An element with its sort key. Elements with equal numbers are ordered by {@code text}. */
  private record SortItem(ByteString element, double number, @Nullable ByteString text) {}

  private static final Comparator<SortItem> ASCENDING =
      Comparator.comparingDouble(SortItem::number)
          .thenComparing(SortItem::text, Comparator.nullsFirst(BYTE_ORDER));

  private final CommandContext context;
  private final List<SortPattern> getPatterns = new ArrayList<>();

  private SortPattern byPattern = SortPattern.ELEMENT;

  private @Nullable ByteString destination;
  private boolean skipSorting;
  private boolean descending;
  private boolean alphabetical;
  private long offset;
  private long count = -1;

  private Sorting(CommandContext context) {
    this.context = context;
  }

  static Reply run(CommandContext context, List<ByteString> arguments, boolean mayStore) {
    Sorting sorting = new Sorting(context);
    sorting.parseOptions(new Options(arguments, 2), mayStore);
    return sorting.replyOrStore(sorting.select(arguments.get(1)));
  }

  private void parseOptions(Options options, boolean mayStore) {
    while (options.hasNext()) {
      switch (options.keyword()) {
        case "ASC" -> descending = false;
        case "DESC" -> descending = true;
        case "ALPHA" -> alphabetical = true;
        case "GET" -> getPatterns.add(new SortPattern(options.next()));
        case "LIMIT" -> {
          offset = Math.max(0, options.require(2).integer());
          count = options.integer();
        }
        case "BY" -> {
          byPattern = new SortPattern(options.next());
          skipSorting |= !byPattern.referencesKeys();
        }
        case "STORE" -> {
          if (!mayStore) {
            throw Errors.syntax();
          }
          destination = options.next();
        }
        default -> throw Errors.syntax();
      }
    }
    if (getPatterns.isEmpty()) {
      getPatterns.add(SortPattern.ELEMENT);
    }
  }

  /** Returns the elements that LIMIT selects, in result order. */
  private List<ByteString> select(ByteString key) {
    Item item = context.get(key);
    return switch (item == null ? KeyType.LIST : item.knownType()) {
      case LIST -> select(TreeList.open(context, key), element -> element);
      case ZSET -> select(TreeZSet.open(context, key), TreeZSet.Scored::member);
      case SET -> {
        // A set has no defined order, so Redis sorts it alphabetically if the result may be stored.
        if (skipSorting && (destination != null || context.inScript())) {
          skipSorting = false;
          alphabetical = true;
          byPattern = SortPattern.ELEMENT;
        }
        yield select(TreeMembers.open(context, key), member -> member);
      }
      default -> throw CommandError.wrongType();
    };
  }

  private <T> List<ByteString> select(StoredCollection<T> source, Function<T, ByteString> element) {
    IndexRange all = IndexRange.between(0, source.size());
    IndexRange range = skipSorting ? applyLimit(all, descending) : all;
    context.limits().checkElementLimits(range.length(), 0);
    context.chargeWork(range.length() * ELEMENT_COST);
    List<ByteString> elements =
        source.range(range.from(), range.to()).stream().map(element).toList();
    // The command is rerun once the collection's missing B+tree pages have been fetched.
    if (source.hasMissingPages()) {
      throw NotReadYet.INSTANCE;
    }
    if (skipSorting) {
      return descending ? elements.reversed() : elements;
    }
    IndexRange wanted = applyLimit(all, /* backwards= */ false);
    return sorted(elements).subList((int) wanted.from(), (int) wanted.to()).stream()
        .map(SortItem::element)
        .toList();
  }

  private IndexRange applyLimit(IndexRange all, boolean backwards) {
    IndexRange rest = all.skip(offset, backwards);
    return count < 0 ? rest : rest.take(count, backwards);
  }

  private List<SortItem> sorted(List<ByteString> elements) {
    List<SortItem> items = new ArrayList<>(elements.size());
    long bytes = 0;
    for (ByteString element : elements) {
      ByteString weight = byPattern.valueFor(context, element);
      bytes += weight == null ? 0 : weight.size();
      context.limits().checkElementLimits(0, bytes);
      items.add(
          alphabetical
              ? new SortItem(element, 0, weight)
              : new SortItem(element, weight == null ? 0 : number(weight), element));
    }
    items.sort(descending ? ASCENDING.reversed() : ASCENDING);
    return items;
  }

  private static double number(ByteString text) {
    OptionalLong integer = Integers.parse(text);
    if (integer.isPresent()) {
      return (double) integer.getAsLong();
    }
    // Adding 0.0 normalizes -0.0 to 0.0.
    return 0.0
        + Floats.parseWeight(text)
            .orElseThrow(
                () -> new CommandError("ERR One or more scores can't be converted into double"));
  }

  private Reply replyOrStore(List<ByteString> elements) {
    long size = (long) elements.size() * getPatterns.size();
    context.limits().checkElementLimits(size, 0);
    context.chargeWork(size * ELEMENT_COST);
    List<@Nullable ByteString> values = new ArrayList<>((int) size);
    long bytes = 0;
    for (ByteString element : elements) {
      for (SortPattern get : getPatterns) {
        ByteString value = get.valueFor(context, element);
        bytes += value == null ? 0 : value.size();
        context.limits().checkElementLimits(0, bytes);
        values.add(value);
      }
    }
    if (destination == null) {
      List<Reply> replies = new ArrayList<>(values.size());
      for (ByteString value : values) {
        replies.add(Reply.bulk(value));
      }
      return Reply.array(replies);
    }
    context.limits().checkWriteSize(bytes);
    TreeList list = TreeList.replacing(context, destination);
    for (ByteString value : values) {
      list.addLast(value == null ? ByteString.EMPTY : value);
    }
    list.save();
    return Reply.integer(size);
  }
}
