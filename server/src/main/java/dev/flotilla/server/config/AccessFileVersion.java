package dev.flotilla.server.config;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.common.text.Comments;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.Role;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * A valid version of an access file, with the lines of each user and role. A later version that is
 * invalid can only be compared with it as text.
 */
record AccessFileVersion(AccessRules rules, List<Entry> users, List<Entry> roles) {
  private static final Pattern TOP_LEVEL_KEY = Pattern.compile("([\\w-]+):");
  private static final Pattern OPENS_BRACES = Pattern.compile("(^|[-\\[,])\\s*\\{");

  /** The lines of a user or a role, without comments. */
  record Entry(String name, List<String> lines) {
    boolean isAt(List<String> text, int start) {
      int end = start + lines.size();
      return end <= text.size()
          && text.subList(start, end).equals(lines)
          && (end == text.size() || !continues(lines.getFirst(), text.get(end)));
    }
  }

  /** Throws a {@link ConfigException} if the text is invalid. */
  static AccessFileVersion parse(Path file, String text) {
    YamlTree tree = new YamlTree(file.toString(), text);
    List<String> lines = text.lines().toList();
    List<Entry> users = entries(tree, "users", lines);
    List<Entry> roles = entries(tree, "roles", lines);
    AccessTable table =
        new ConfigBinder(tree, Path.of(""), Overrides.none())
            .bind(AccessDocument.class, AccessDocument::toTable);
    return new AccessFileVersion(new AccessRules(table), users, roles);
  }

  private static List<Entry> entries(YamlTree tree, String key, List<String> text) {
    List<Entry> entries = new ArrayList<>();
    for (JsonNode entry : tree.root().path(key)) {
      int start = tree.lineOf(entry) - 1;
      if (start > 0 && text.get(start - 1).strip().equals("-")) {
        start--;
      }
      int end = Math.min(lastLine(tree, entry), text.size());
      while (end < text.size()
          && (Comments.isCommentOrBlank(text.get(end))
              || continues(text.get(start), text.get(end)))) {
        end++;
      }
      List<String> lines =
          text.subList(start, end).stream()
              .filter(line -> !Comments.isCommentOrBlank(line))
              .map(String::stripTrailing)
              .toList();
      if (entry.path("name").isString() && !lines.isEmpty()) {
        entries.add(new Entry(entry.path("name").asString(), lines));
      }
    }
    return entries;
  }

  private static int lastLine(YamlTree tree, JsonNode node) {
    return node.valueStream()
        .mapToInt(child -> lastLine(tree, child))
        .reduce(tree.lineOf(node), Math::max);
  }

  /** Returns whether a line belongs to the entry that begins with {@code first}, by indentation. */
  private static boolean continues(String first, String line) {
    return !OPENS_BRACES.matcher(first).find() && indentation(line) > indentation(first);
  }

  private static int indentation(String line) {
    return line.length() - line.stripLeading().length();
  }

  /** Returns the rules of the users whose lines, and those of their roles, the text still has. */
  AccessRules remainingIn(String invalidText) {
    List<String> text = Comments.remainingLines(invalidText);
    Set<String> keptUsers = unchanged(users, "users", text);
    Set<String> keptRoles = unchanged(roles, "roles", text);
    keptRoles.add(AccessRules.ROOT);
    AccessTable.Builder table = AccessTable.newBuilder().setEnabled(true);
    rules.table().getUsersList().stream()
        .filter(user -> keptUsers.contains(user.getName()))
        .filter(user -> keptRoles.containsAll(user.getRolesList()))
        .forEach(table::addUsers);
    for (Role role : rules.table().getRolesList()) {
      // A JWT may name a changed role beside others, and must not lose that role's denial.
      table.addRoles(
          keptRoles.contains(role.getName())
              ? role
              : Role.newBuilder().setName(role.getName()).setDenyMassDeletion(true).build());
    }
    return new AccessRules(table.build());
  }

  /**
   * Returns the names of the entries that the text still has. An entry that was moved under another
   * key counts as removed, but a misspelling of the key itself removes none.
   */
  private static Set<String> unchanged(List<Entry> entries, String key, List<String> text) {
    Map<String, List<Entry>> byFirstLine =
        entries.stream().collect(Collectors.groupingBy(entry -> entry.lines.getFirst()));
    boolean hasKey = text.stream().anyMatch(line -> line.startsWith(key + ":"));
    Set<String> names = new HashSet<>();
    String under = "";
    for (int i = 0; i < text.size(); i++) {
      Matcher topLevel = TOP_LEVEL_KEY.matcher(text.get(i));
      under = topLevel.lookingAt() ? topLevel.group(1) : under;
      for (Entry entry : byFirstLine.getOrDefault(text.get(i), List.of())) {
        if ((!hasKey || under.equals(key)) && entry.isAt(text, i)) {
          names.add(entry.name);
        }
      }
    }
    return names;
  }
}
