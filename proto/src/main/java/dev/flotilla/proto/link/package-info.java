/** What a process has measured of its links. It knows no socket, so the simulator can use it. */
@NullMarked
package dev.flotilla.proto.link;

import org.jspecify.annotations.NullMarked;
