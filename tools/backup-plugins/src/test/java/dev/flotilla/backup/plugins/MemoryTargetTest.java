package dev.flotilla.backup.plugins;

import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.backup.storage.Target;

final class MemoryTargetTest extends TargetContract {
  @Override
  Target target() {
    return new MemoryTarget();
  }
}
