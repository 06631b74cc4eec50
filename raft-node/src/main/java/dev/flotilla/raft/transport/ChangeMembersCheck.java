package dev.flotilla.raft.transport;

import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.raft.core.Member;
import java.util.Optional;

/** Validates a membership change's ids and address, before it reaches a group or is logged. */
final class ChangeMembersCheck {
  private ChangeMembersCheck() {}

  static Optional<String> validationError(ChangeMembersRequest request) {
    if (!isValidId(request.getGroup())) {
      return Optional.of("a change names a group, from 1 to " + Member.MAX_NODE);
    }
    return switch (request.getChangeCase()) {
      case ADD -> validationError(request.getAdd());
      case REMOVE -> nodeIdError(request.getRemove().getNode());
      case REPLACE -> {
        int leaving = request.getReplace().getNode();
        AddMember added = request.getReplace().getReplacement();
        yield leaving == added.getNode()
            ? Optional.of("a node cannot replace itself; remove it and add it again")
            : nodeIdError(leaving).or(() -> validationError(added));
      }
      case CHANGE_NOT_SET -> Optional.of("a change adds, removes or replaces a member");
    };
  }

  private static Optional<String> validationError(AddMember added) {
    return nodeIdError(added.getNode()).or(() -> addressError(added.getAddress()));
  }

  private static Optional<String> nodeIdError(int node) {
    return isValidId(node)
        ? Optional.empty()
        : Optional.of("a change names a node, from 1 to " + Member.MAX_NODE);
  }

  private static boolean isValidId(int id) {
    return id >= 1 && id <= Member.MAX_NODE;
  }

  /** Checks the format only; the group's leader refuses an empty address. */
  private static Optional<String> addressError(String address) {
    if (address.isEmpty()) {
      return Optional.empty();
    }
    try {
      if (address.length() <= Member.MAX_ADDRESS_CHARS && NodeAddress.parse(address).port() > 0) {
        return Optional.empty();
      }
    } catch (IllegalArgumentException malformed) {
      // reported below
    }
    return Optional.of("a new member's address must be host:port");
  }
}
