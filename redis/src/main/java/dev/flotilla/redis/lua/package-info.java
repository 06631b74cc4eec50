/**
 * EVAL and SCRIPT. {@link ScriptStore} finds a script by its hash at every balancer, and {@link
 * CompiledScript} is all that the commands know of the language.
 */
@NullMarked
package dev.flotilla.redis.lua;

import org.jspecify.annotations.NullMarked;
