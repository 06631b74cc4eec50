package dev.flotilla.redis.lua.vm;

/** Ends a script that has passed a limit. Nothing in Lua can catch it. */
public final class ScriptLimitException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** What the script has run out of. */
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

  /** The limit with its unit, such as "200 nested calls". */
  public String limit() {
    return limit;
  }

  public Resource resource() {
    return resource;
  }
}
