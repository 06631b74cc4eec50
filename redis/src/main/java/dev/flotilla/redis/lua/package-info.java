/**
 * Server-side Lua scripting: the Redis commands EVAL, SCRIPT, FCALL and FUNCTION. {@link
 * ScriptStore} stores scripts in the cluster, so that every balancer can find them by their SHA-1
 * hash. {@link CompiledScript} separates the script commands from the Lua implementation.
 */
@NullMarked
package dev.flotilla.redis.lua;

import org.jspecify.annotations.NullMarked;
