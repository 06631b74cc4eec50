/**
 * Lua 5.1 for scripts that nobody has reviewed. LuaJ compiles the source, and this package runs the
 * instructions.
 *
 * <p>LuaJ's own runtime is not used. It follows Lua 5.2, keeps changeable state in static fields,
 * orders tables by identity hashes, and cannot count what a script allocates.
 *
 * <p>A value is {@link LuaValues#NIL}, a {@code Boolean}, a {@code Double}, a {@code String} with
 * one character for each byte, or a {@link LuaObject}. Where a function's results are an {@code
 * Object}, an {@code Object[]} stands for several or none, and anything else for one.
 */
@NullMarked
package dev.flotilla.redis.lua.vm;

import org.jspecify.annotations.NullMarked;
