/**
 * The standard library of the Lua sandbox: the Lua 5.1 libraries as Redis provides them, and
 * Redis's additions. The library tables are built once and are read-only. All state that a script
 * can change belongs to its {@link ScriptRun}.
 */
@NullMarked
package dev.flotilla.redis.lua.library;

import org.jspecify.annotations.NullMarked;
