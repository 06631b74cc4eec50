package dev.flotilla.redis.command;

import dev.flotilla.redis.resp.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A recursive-descent parser that converts a command's syntax string into the argument descriptions
 * of COMMAND DOCS, which redis-cli uses for its hints.
 */
final class SyntaxTree {
  private static final List<String> KEY_ARGUMENT_NAMES =
      List.of("key", "newkey", "source", "destination");

  private record Node(
      String name, String type, List<Node> children, boolean optional, boolean multiple) {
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

    Node withFlags(boolean isOptional, boolean isMultiple) {
      return new Node(name, type, children, optional || isOptional, multiple || isMultiple);
    }
  }

  private final Deque<String> tokens = new ArrayDeque<>();

  private SyntaxTree(String syntax) {
    Collections.addAll(tokens, syntax.replaceAll("[\\[\\]()|]", " $0 ").trim().split(" +"));
  }

  /** Returns the argument descriptions for a syntax string, which must not be empty. */
  static Reply arguments(String syntax) {
    SyntaxTree tree = new SyntaxTree(syntax);
    Node all = tree.parseChoice();
    if (!tree.tokens.isEmpty()) {
      throw new IllegalArgumentException("this is no syntax of a command: " + syntax);
    }
    boolean plain = all.type.equals("block") && !all.optional && !all.multiple;
    return replies(plain ? all.children : List.of(all));
  }

  private static Reply replies(List<Node> nodes) {
    return Reply.array(nodes.stream().map(Node::reply).toList());
  }

  private Node parseChoice() {
    List<Node> choices = new ArrayList<>();
    do {
      choices.add(parseSequence());
    } while (take("|"));
    return group("oneof", choices).withFlags(/* isOptional= */ false, take("..."));
  }

  private Node parseSequence() {
    List<Node> nodes = new ArrayList<>();
    while (!tokens.isEmpty() && !List.of("|", "]", ")", "...").contains(tokens.getFirst())) {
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
    List<Node> repeated =
        inner.type.equals("block")
            ? inner.children
            : List.of(
                new Node(
                    inner.name,
                    inner.type,
                    inner.children,
                    /* optional= */ false,
                    /* multiple= */ false));
    List<Node> before = nodes.subList(Math.max(0, nodes.size() - repeated.size()), nodes.size());
    if (inner.multiple && before.equals(repeated)) {
      before.clear();
      nodes.add(inner);
    } else {
      nodes.add(inner.withFlags(/* isOptional= */ true, /* isMultiple= */ false));
    }
  }

  private static Node leaf(String word) {
    boolean literal = word.equals(word.toUpperCase(Locale.ROOT));
    String type = literal ? "pure-token" : KEY_ARGUMENT_NAMES.contains(word) ? "key" : "string";
    return new Node(word, type, List.of(), /* optional= */ false, /* multiple= */ false);
  }

  private static Node group(String type, List<Node> nodes) {
    if (nodes.size() == 1) {
      return nodes.getFirst();
    }
    String name = nodes.stream().map(Node::name).collect(Collectors.joining("_"));
    return new Node(name, type, nodes, /* optional= */ false, /* multiple= */ false);
  }

  private boolean take(String token) {
    boolean found = token.equals(tokens.peekFirst());
    if (found) {
      tokens.removeFirst();
    }
    return found;
  }
}
