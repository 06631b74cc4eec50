package dev.flotilla.redis.lua.vm;

/** Aborts a script that has exceeded a resource limit. Lua code cannot catch this exception. */
public final class ScriptLimitException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The resource that the script has exhausted. */
  public enum Resource {
    STEPS,
    MEMORY,
    DEPTH
  }

  private final Resource resource;
  private final String limit;

  public ScriptLimitException(String limit) {
    this(Resource.DEPTH, limit);
  }

  ScriptLimitException(Resource resource, String limit) {
    super(limit, null, false, false);
    this.resource = resource;
    this.limit = limit;
  }

  /** Returns the limit with its unit, such as "200 nested calls". */
  public String limit() {
    return limit;
  }

  public Resource resource() {
    return resource;
  }
}
