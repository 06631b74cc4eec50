/**
 * A sandboxed, register-based bytecode interpreter for untrusted Lua 5.1 scripts. LuaJ compiles the
 * source, and this package executes the instructions.
 *
 * <p>LuaJ's own runtime is not used, because it follows Lua 5.2, keeps mutable state in static
 * fields, orders tables by identity hash codes, and cannot count what a script allocates.
 *
 * <p>A Lua value is {@link LuaValues#NIL}, a {@code Boolean}, a {@code Double}, a {@code String}
 * with one character per byte, or a {@link LuaObject}. Where a function's results are passed as an
 * {@code Object}, an {@code Object[]} represents zero or more values, and anything else a single
 * value.
 */
@NullMarked
package dev.flotilla.redis.lua.vm;

import org.jspecify.annotations.NullMarked;
