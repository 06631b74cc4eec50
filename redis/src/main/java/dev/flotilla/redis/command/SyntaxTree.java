package dev.flotilla.redis.command;

import dev.flotilla.redis.resp.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.StringTokenizer;

/**
 * A command's parsed syntax, such as {@code key [NX | XX] field value [field value ...]}. It gives
 * the arity, the key positions, and the argument descriptions of COMMAND DOCS. An argument is a key
 * if it has one of the {@link #KEY_ARGUMENT_NAMES}.
 *
 * <p>Every syntax is parsed while the balancer starts, so parsing avoids regular expressions and
 * streams.
 */
final class SyntaxTree {
  private static final List<String> KEY_ARGUMENT_NAMES =
      List.of("key", "newkey", "source", "destination");
  private static final List<String> SEQUENCE_ENDS = List.of("|", "]", ")", "...");

  /** An argument, a sequence ({@code block}) or a choice ({@code oneof}). */
  private static final class Node {
    final String name;
    final String type;
    final List<Node> children;
    boolean optional;
    boolean multiple;

    /** The fewest words of one occurrence. */
    int words;

    boolean hasFixedWords = true;
    int keyCount;

    Node(String name, String type, List<Node> children) {
      this.name = name;
      this.type = type;
      this.children = children;
      boolean isBlock = type.equals("block");
      words = isBlock ? 0 : children.isEmpty() ? 1 : children.getFirst().minWords();
      keyCount = type.equals("key") ? 1 : 0;
      for (int i = 0; i < children.size(); i++) {
        Node child = children.get(i);
        hasFixedWords &= child.isFixed() && (isBlock || child.minWords() == words);
        words = isBlock ? words + child.minWords() : Math.min(words, child.minWords());
        keyCount += child.keyCount;
      }
    }

    /** Returns the fewest words that the node takes. */
    int minWords() {
      return optional ? 0 : words;
    }

    /** Returns whether the node always takes the same number of words. */
    boolean isFixed() {
      return hasFixedWords && !optional && !multiple;
    }

    boolean startsWithKey() {
      return type.equals("key") || (type.equals("block") && children.getFirst().startsWithKey());
    }

    Reply reply() {
      List<Reply> fields = new ArrayList<>();
      CommandDescriptions.put(fields, "name", Reply.bulk(name.toLowerCase(Locale.ROOT)));
      CommandDescriptions.put(fields, "type", Reply.bulk(type));
      if (type.equals("pure-token")) {
        CommandDescriptions.put(fields, "token", Reply.bulk(name));
      }
      List<Reply> flags = new ArrayList<>();
      if (optional) {
        flags.add(Reply.status("optional"));
      }
      if (multiple) {
        flags.add(Reply.status("multiple"));
      }
      if (!flags.isEmpty()) {
        CommandDescriptions.put(fields, "flags", Reply.set(flags));
      }
      if (!children.isEmpty()) {
        CommandDescriptions.put(fields, "arguments", replies(children));
      }
      return Reply.map(fields);
    }
  }

  private final Deque<String> tokens = new ArrayDeque<>();

  private final Node all;
  private final List<Node> arguments;

  SyntaxTree(String syntax) {
    for (var words = new StringTokenizer(syntax, " []()|", true); words.hasMoreTokens(); ) {
      String word = words.nextToken();
      if (!word.equals(" ")) {
        tokens.add(word);
      }
    }
    all = parseChoice();
    if (!tokens.isEmpty()) {
      throw new IllegalArgumentException("this is no syntax of a command: " + syntax);
    }
    boolean plain = all.type.equals("block") && !all.optional && !all.multiple;
    arguments = plain ? all.children : List.of(all);
  }

  /** Returns the {@linkplain CommandSpec#arity arity} of a command whose name has so many words. */
  int arity(int nameWords) {

    int words = nameWords + all.minWords();
    return all.isFixed() ? words : -words;
  }

  /**
   * Returns the key positions of a command whose name has so many words.
   *
   * @throws IllegalArgumentException unless the keys are adjacent, and a fixed position, {@code
   *     numkeys} or {@code STREAMS} says where they begin
   */
  KeyPositions keyPositions(int nameWords) {
    int keyCount = all.keyCount;
    if (keyCount == 0) {
      return KeyPositions.NONE;
    }
    int index = nameWords;
    int seen = 0;
    boolean isAtFixedIndex = true;
    for (int i = 0; i < arguments.size(); i++) {
      Node node = arguments.get(i);

      if (node.name.equals("STREAMS") && keyCount == 1) {
        return new KeyPositions.Streams(index);
      } else if (node.name.equals("numkeys") && isAtFixedIndex && seen + 1 == keyCount) {
        var counted = new KeyPositions.Numkeys(index, arguments.get(i + 1).words);
        if (seen == 0 || index == 2) {
          return seen == 0 ? counted : new KeyPositions.FirstAndNumkeys(counted);
        }
        break;
      } else if (node.startsWithKey() && isAtFixedIndex && ++seen == keyCount) {

        if (node.isFixed()) {
          return new KeyPositions.Range(index - seen + 1, index, /* step= */ 1);
        }
        Node rest = group("block", arguments.subList(i + 1, arguments.size()));
        if (node.multiple && rest.isFixed()) {
          return new KeyPositions.Range(index - seen + 1, -1 - rest.minWords(), node.words);
        }
      } else if (seen > 0 && !node.type.equals("key")) {
        break;
      }
      isAtFixedIndex &= node.isFixed();
      index += node.minWords();
    }
    throw new IllegalArgumentException("the key positions do not follow from " + nameOf(arguments));
  }

  /** Returns the argument descriptions, which redis-cli uses for its hints. */
  Reply reply() {
    return replies(arguments);
  }

  private static Reply replies(List<Node> nodes) {
    return Reply.array(nodes.stream().map(Node::reply).toList());
  }

  private Node parseChoice() {
    List<Node> choices = new ArrayList<>();
    do {
      choices.add(parseSequence());
    } while (take("|"));
    Node node = group("oneof", choices);
    node.multiple |= take("...");
    return node;
  }

  private Node parseSequence() {
    List<Node> nodes = new ArrayList<>();
    while (!tokens.isEmpty() && !SEQUENCE_ENDS.contains(tokens.getFirst())) {
      if (take("[")) {
        addOptional(nodes, parseChoice());
        take("]");
      } else if (take("(")) {
        nodes.add(parseChoice());
        take(")");
      } else {
        nodes.add(leaf(tokens.removeFirst()));
      }
    }
    return group("block", nodes);
  }

  /**
   * Adds a bracketed node as optional. The exception is a syntax like {@code a b [a b ...]}, where
   * the brackets only mark the preceding arguments as repeatable.
   */
  private static void addOptional(List<Node> nodes, Node inner) {
    int repeated = inner.type.equals("block") ? inner.children.size() : 1;
    List<Node> before = nodes.subList(Math.max(0, nodes.size() - repeated), nodes.size());
    if (inner.multiple && nameOf(before).equals(inner.name)) {
      before.clear();
    } else {
      inner.optional = true;
    }
    nodes.add(inner);
  }

  private static Node leaf(String word) {
    boolean literal = !Character.isLowerCase(word.charAt(0));
    String type = literal ? "pure-token" : KEY_ARGUMENT_NAMES.contains(word) ? "key" : "string";
    return new Node(word, type, List.of());
  }

  private static Node group(String type, List<Node> nodes) {
    if (nodes.size() == 1) {
      return nodes.getFirst();
    }
    return new Node(nameOf(nodes), type, nodes);
  }

  private static String nameOf(List<Node> nodes) {
    StringJoiner name = new StringJoiner("_");
    for (Node node : nodes) {
      name.add(node.name);
    }
    return name.toString();
  }

  private boolean take(String token) {
    boolean found = token.equals(tokens.peekFirst());
    if (found) {
      tokens.removeFirst();
    }
    return found;
  }
}
