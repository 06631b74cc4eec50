package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.oneLine;

import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.simulation.world.Violation;

/**
 * A command of the two-phase commit protocol that a group has applied, with its log index, the
 * group's clock and the result.
 */
record AppliedStep(int group, long index, long clockMillis, Command command, CommandResult result) {
  Violation violation(String rule, String detail) {
    return new Violation(
        rule,
        "%s; g%d at %d: {%s} gave {%s}"
            .formatted(detail, group, index, oneLine(command), oneLine(result)));
  }
}
