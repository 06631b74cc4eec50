package dev.flotilla.simulation.mutants;

import java.util.List;

/**
 * Mutants of the rules by which clients do not notice background work or each other's disk reads.
 */
final class MaintenanceMutants {
  private MaintenanceMutants() {}

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "", what).in(focus).within(1);
  }

  static List<Mutant> all() {
    return List.of(
        of("share-never-falls", Focus.EXPIRY_BESIDE_CLIENTS, "waiting clients slow nothing down")
            .edit("ApplyTimes", "budget.recordClientDelay(delayNanos);", ""),
        of("share-never-rises", Focus.EXPIRY_ALONE, "clients that have left still slow work down")
            .edit("NodeBudget", "share + ended * INCREASE_PER_INTERVAL", "share"),
        of("steps-cost-nothing", Focus.EXPIRY_BESIDE_CLIENTS, "a step's duration is not charged")
            .edit(
                "ApplyTimes",
                "budget.recordStep(background, costs.ofStepAmong(nanos, clientCommands));",
                ""),
        of("slow-voter-ignored", Focus.EXPIRY_WITH_SLOW_VOTER, "a leader paces only by itself")
            .edit("NodeBudget", "Math.min(share(), votersShare)", "share()"),
        of("share-without-floor", Focus.EXPIRY_UNDER_SATURATION, "clients starve the background")
            .edit("NodeBudget", "floor = DEFAULT_PERCENT / 100.0;", "floor = 1e-6;"),
        of(
                "few-requests-mean-idle",
                Focus.EXPIRY_UNDER_SATURATION,
                "slowed clients count as absent")
            .edit(
                "NodeBudget",
                "if (wereLate || longestDelayNanos > INTERVAL_NANOS) {",
                "if (requests < 30) { share = 1; hasClients = false; } else if (wereLate) {"),
        of("queries-not-prefetched", Focus.SLOW_DISK_READS, "queries read the disk in turn")
            .edit("QueryRunner", "call.awaitsPrefetch(handle.machine, wakeUp)", "false"),
        of("entries-not-prefetched", Focus.SLOW_DISK_WRITES, "writes read the disk in turn")
            .edit("ApplyQueue", "if (stateMachine.machine.readsAreSlow()) {", "if (false) {"));
  }
}
