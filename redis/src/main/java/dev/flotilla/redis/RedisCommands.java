package dev.flotilla.redis;

import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.geo.GeoCommands;
import dev.flotilla.redis.hash.FieldExpiryCommands;
import dev.flotilla.redis.hash.HashCommands;
import dev.flotilla.redis.hyperloglog.HyperLogLogCommands;
import dev.flotilla.redis.keys.GenericCommands;
import dev.flotilla.redis.keys.LifetimeCommands;
import dev.flotilla.redis.keys.ListingCommands;
import dev.flotilla.redis.keys.ObjectCommands;
import dev.flotilla.redis.list.ListCommands;
import dev.flotilla.redis.lua.FunctionCommands;
import dev.flotilla.redis.lua.ScriptCommands;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.rdb.DumpCommands;
import dev.flotilla.redis.session.SessionCommands;
import dev.flotilla.redis.set.SetMemberCommands;
import dev.flotilla.redis.sort.SortCommands;
import dev.flotilla.redis.stream.StreamCommands;
import dev.flotilla.redis.string.BitCommands;
import dev.flotilla.redis.string.BitOperations;
import dev.flotilla.redis.string.CommonSubsequence;
import dev.flotilla.redis.string.ConditionalWrites;
import dev.flotilla.redis.string.StringCommands;
import dev.flotilla.redis.zset.ZSetCommands;
import java.util.concurrent.Executor;

/** Registers all families of Redis commands in one command table. */
public final class RedisCommands {
  private RedisCommands() {}

  /** Returns a table builder for use outside a balancer, whose caches have their own memory. */
  public static CommandTable.Builder builder() {
    return builder(ScriptCommands.MAX_STEPS);
  }

  /** Like {@link #builder()}, with another step limit, so that an endless script ends quickly. */
  public static CommandTable.Builder builder(long maxScriptSteps) {
    return builder(new MemoryPool(MemoryPlan.SMALLEST), Runnable::run, maxScriptSteps);
  }

  /**
   * Returns a table builder with all commands of this module. The balancer adds those that need its
   * connections. The caches of scripts shrink on {@code loop} when memory is short.
   */
  public static CommandTable.Builder builder(MemoryPool memory, Executor loop) {
    return builder(memory, loop, ScriptCommands.MAX_STEPS);
  }

  private static CommandTable.Builder builder(
      MemoryPool memory, Executor loop, long maxScriptSteps) {
    CommandTable.Builder table = CommandTable.builder();
    // Strings and keys
    StringCommands.register(table);
    ConditionalWrites.register(table);
    BitCommands.register(table);
    BitOperations.register(table);
    CommonSubsequence.register(table);
    HyperLogLogCommands.register(table);
    GenericCommands.register(table);
    ObjectCommands.register(table);
    LifetimeCommands.register(table);
    DumpCommands.register(table);

    // Collections
    HashCommands.register(table);
    FieldExpiryCommands.register(table);
    SetMemberCommands.register(table);
    ListCommands.register(table);
    ZSetCommands.register(table);
    StreamCommands.register(table);
    GeoCommands.register(table);
    SortCommands.register(table);

    // Scripts
    ScriptCommands.register(table, memory, loop, maxScriptSteps);
    FunctionCommands.register(table, memory, loop, maxScriptSteps);

    // Sessions and messages
    PubSubCommands.register(table);
    SessionCommands.register(table);
    ListingCommands.register(table);

    return table;
  }
}
