package dev.flotilla.redis.command;

import java.util.Locale;

/** The groups into which Redis's manual and COMMAND DOCS sort the commands. */
public enum CommandGroup {
  CONNECTION("connection"),
  SERVER(""),
  GENERIC("keyspace"),
  STRING("string"),
  BITMAP("bitmap"),
  HASH("hash"),
  LIST("list"),
  SET("set"),
  SORTED_SET("sortedset"),
  STREAM("stream"),
  HYPERLOGLOG("hyperloglog"),
  GEO("geo"),
  TRANSACTIONS("transaction"),
  SCRIPTING("scripting"),
  PUBSUB("");

  private final String category;

  CommandGroup(String category) {
    this.category = category;
  }

  /** Returns the group's name in COMMAND DOCS. */
  public String redisName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the ACL category of the group's commands, or "" if only their flags decide. */
  String category() {
    return category;
  }
}
