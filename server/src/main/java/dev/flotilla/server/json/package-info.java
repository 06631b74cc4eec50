/** JSON documents of servers and commands. */
@NullMarked
package dev.flotilla.server.json;

import org.jspecify.annotations.NullMarked;
