package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.ArrayList;
import java.util.List;

/** Converts Redis replies to Lua values and back, following Redis's conversion rules. */
final class ReplyConversion {
  private static final int MAX_DEPTH = 128;

  /** The heap of a reply's object and of its place in a growing list, without its text. */
  private static final int ELEMENT_BYTES = 48;

  /** The heap of an empty list of replies. */
  private static final int LIST_BYTES = 80;

  private ReplyConversion() {}

  static String text(ByteString bytes, LuaBudget budget) {
    budget.allocateString(bytes.size());
    // A value that consists of several pages is first copied into one array.
    long copyBytes =
        bytes.size() > 1 << 20 && bytes.asReadOnlyByteBufferList().size() > 1 ? bytes.size() : 0;
    budget.allocate(copyBytes);
    budget.release(copyBytes);
    return ScriptText.of(bytes);
  }

  /** Charges for the copies that turn a text into the line of an error or a status. */
  static String chargeForLine(LuaBudget budget, String text) {
    budget.allocateString(3L * text.length());
    return text;
  }

  static Object toLua(ScriptRun run, Reply given) {
    LuaBudget budget = run.budget();
    budget.chargeSteps(2);
    return switch (Reply.forVersion(run.protocol, given)) {
      case Reply.Bulk bulk -> text(bulk.value(), budget);
      case Reply.Int integer -> (double) integer.value();
      case Reply.Null _ -> run.protocol == RespVersion.RESP2 ? (Object) false : NIL;
      case Reply.Status status -> singleFieldTable(budget, "ok", text(status.text(), budget));
      case Reply.Failure failure -> {
        LuaTable error = errorTable(budget, text(failure.text(), budget));
        error.set("ignore_error_stats_update", true);
        yield error;
      }
      case Reply.Array array -> list(run, array.items());
      case Reply.Push push -> list(run, push.items());
      case Reply.MapOf map -> singleFieldTable(budget, "map", toKeyedTable(run, map.items(), 2));
      case Reply.SetOf set -> singleFieldTable(budget, "set", toKeyedTable(run, set.items(), 1));
      case Reply.Real real -> singleFieldTable(budget, "double", real.value());
      case Reply.Bool bool -> bool.value();
      case Reply.BigNumber number ->
          singleFieldTable(budget, "big_number", text(number.digits(), budget));
      case Reply.Verbatim verbatim -> {
        LuaTable content = singleFieldTable(budget, "string", text(verbatim.text(), budget));
        content.set("format", verbatim.format());
        yield singleFieldTable(budget, "verbatim_string", content);
      }
      // Reply.forVersion has already replaced these protocol-dependent types.
      case Reply.Pairs _, Reply.Versioned _ -> throw new IllegalStateException("not converted");
    };
  }

  static LuaTable singleFieldTable(LuaBudget budget, String name, Object value) {
    LuaTable table = new LuaTable(budget, 0, 1);
    table.set(name, value);
    return table;
  }

  /**
   * Returns the Lua error table for a message whose first word is the error code. A single-word
   * message gets the code ERR.
   */
  static LuaTable errorTable(LuaBudget budget, String text) {
    String whole = ScriptText.truncateAtNul(chargeForLine(budget, text));
    int space = whole.indexOf(' ');
    int from = space + 1;
    int to = whole.length();
    while (from < to && isLineEnd(whole.charAt(from))) {
      from++;
    }
    while (from < to && isLineEnd(whole.charAt(to - 1))) {
      to--;
    }
    String code = space < 0 ? "ERR" : whole.substring(0, space);
    return singleFieldTable(budget, "err", code + " " + whole.substring(from, to));
  }

  private static boolean isLineEnd(char c) {
    return c == '\r' || c == '\n';
  }

  private static LuaTable list(ScriptRun run, List<? extends Reply> items) {
    long replyBytes = chargeForItems(run, items);
    LuaTable list = new LuaTable(run.budget(), items.size(), 0);
    int index = 0;
    for (Reply item : items) {
      list.set(++index, toLua(run, item));
    }
    run.budget().release(replyBytes);
    return list;
  }

  private static LuaTable toKeyedTable(ScriptRun run, List<? extends Reply> items, int stride) {
    long replyBytes = chargeForItems(run, items);
    LuaTable table = new LuaTable(run.budget());
    for (int i = 0; i < items.size(); i += stride) {
      Object key = run.operators().checkKey(toLua(run, items.get(i)));
      table.set(key, stride == 1 ? (Object) true : toLua(run, items.get(i + 1)));
    }
    run.budget().release(replyBytes);
    return table;
  }

  /** Charges for a reply's objects, which its command no longer accounts for, and returns that. */
  private static long chargeForItems(ScriptRun run, List<? extends Reply> items) {
    long bytes = (long) ELEMENT_BYTES * items.size();
    run.budget().allocate(bytes);
    return bytes;
  }

  /**
   * Converts a script's result to a reply. Metamethods are not invoked, and the reply counts
   * against the script's memory limit.
   */
  static Reply toReply(ScriptRun run, Object value) {
    return toReply(run, value, 0);
  }

  private static Reply toReply(ScriptRun run, Object value, int depth) {
    run.budget().chargeSteps(2);
    run.budget().allocate(ELEMENT_BYTES + (value instanceof LuaTable ? LIST_BYTES : 0));
    if (depth > MAX_DEPTH) {
      return Reply.error("ERR reached lua stack limit");
    }
    return switch (value) {
      case String text -> new Reply.Bulk(ScriptText.bytes(run.chargeForString(text)));
      case Double number -> Reply.integer(LuaNumbers.truncate(number));
      case Boolean flag when run.protocol == RespVersion.RESP3 -> new Reply.Bool(flag);
      case Boolean flag -> flag ? Reply.ONE : Reply.NULL;
      case LuaTable table -> tableToReply(run, table, depth + 1);
      default -> Reply.NULL;
    };
  }

  private static Reply tableToReply(ScriptRun run, LuaTable table, int depth) {
    if (table.get("err") instanceof String text) {
      return ScriptText.failure(chargeForLine(run.budget(), text));
    }
    if (table.get("ok") instanceof String text) {
      return new Reply.Status(
          ScriptText.toSingleLine(ScriptText.truncateAtNul(chargeForLine(run.budget(), text))));
    }
    if (table.get("double") instanceof Double number) {
      return Reply.real(number);
    }
    if (table.get("big_number") instanceof String digits) {
      return new Reply.BigNumber(ScriptText.toSingleLine(chargeForLine(run.budget(), digits)));
    }
    if (table.get("verbatim_string") instanceof LuaTable content
        && content.get("format") instanceof String format
        && content.get("string") instanceof String text) {
      return new Reply.Verbatim(
          normalizeFormat(format), ScriptText.bytes(run.chargeForString(text)));
    }
    if (table.get("map") instanceof LuaTable map) {
      return Reply.map(entries(run, map, /* includeValues= */ true, depth));
    }
    if (table.get("set") instanceof LuaTable set) {
      return Reply.set(entries(run, set, /* includeValues= */ false, depth));
    }
    List<Reply> items = new ArrayList<>();
    for (Object item = table.get(1); item != NIL; item = table.get(items.size() + 1)) {
      items.add(toReply(run, item, depth));
    }
    return Reply.array(items);
  }

  /** Pads or truncates the format of a verbatim string to the three bytes that RESP3 requires. */
  private static String normalizeFormat(String format) {
    char[] letters = new char[3];
    for (int i = 0; i < letters.length; i++) {
      char c = i < format.length() ? format.charAt(i) : ' ';
      letters[i] = c < ' ' || c > '~' ? ' ' : c;
    }
    return new String(letters);
  }

  private static List<Reply> entries(
      ScriptRun run, LuaTable table, boolean includeValues, int depth) {
    List<Reply> items = new ArrayList<>();
    for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
      items.add(toReply(run, table.keyAt(at), depth));
      if (includeValues) {
        items.add(toReply(run, table.valueAt(at), depth));
      }
    }
    return items;
  }
}
