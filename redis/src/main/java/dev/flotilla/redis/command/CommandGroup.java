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

  /** As COMMAND DOCS names it. */
  public String redisName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The ACL category of its commands, or empty if their flags say it all. */
  String category() {
    return category;
  }
}
