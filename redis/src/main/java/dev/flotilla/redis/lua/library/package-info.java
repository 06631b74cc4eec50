/**
 * All that a script can name: Lua 5.1's libraries as Redis offers them, and Redis's own. The tables
 * are built once and frozen. What a script may change lives in its {@link ScriptRun}.
 */
@NullMarked
package dev.flotilla.redis.lua.library;

import org.jspecify.annotations.NullMarked;
