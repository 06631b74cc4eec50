/**
 * Deterministic simulation testing, as in FoundationDB: whole clusters of real nodes, balancers and
 * clients run in one thread, with simulated time, disks, network and randomness. The same seed
 * gives the same run, byte for byte.
 *
 * <p>{@link dev.flotilla.simulation.Simulation} executes one run of a {@code Scenario}, which
 * contains everything that is generated from the seed before the run. The package {@code world}
 * simulates the environment, {@code faults} injects faults, {@code workload} simulates clients, and
 * {@code check} checks invariants after every event. The packages {@code control} and {@code
 * backup} run the control plane and the backup service.
 *
 * <h2>Profiles</h2>
 *
 * A profile is a family of scenarios. A run has 3 to 7 nodes, and faults are injected for 6 to 20
 * virtual seconds. At most one replica of a group is damaged at a time. The profiles add the
 * following:
 *
 * <ul>
 *   <li>{@code MVCC} compares the etcd-compatible store with a reference model.
 *   <li>{@code PARALLEL} is the only profile in which a node applies log entries on several
 *       threads, as a real server does.
 *   <li>{@code STORAGE} makes the storage engines stall and fail.
 *   <li>{@code ELASTIC} and {@code BATCHES} (the same with batched writes) simulate an operator who
 *       changes groups and drains a node, and inject faults at each step of a slot migration. They
 *       check that at most one group serves a slot, that a retry gets the original response in any
 *       group, that key listings and watches miss nothing, and that every migration terminates.
 *   <li>{@code PLACEMENT} tests automatic replica and leader placement on 4 to 9 nodes in up to
 *       three zones, which fail or become slow. It checks that no change reduces the number of live
 *       voters, that only faulty nodes are marked unhealthy, and that the cluster ends up balanced.
 *   <li>{@code SITES} has two to four sites (data centers), 60 to 150 ms apart on links of 10
 *       Mbit/s or more. Sites are partitioned, slowed and destroyed during transactions and
 *       migrations. The profile checks that no change gives one site a majority of a group's
 *       voters, that leaders move to the operator's most preferred site that can lead, and that
 *       latency alone causes no election, suspected node or aborted migration. Round-trip times are
 *       supplied by the simulator instead of being measured.
 *   <li>{@code BACKUP} injects wrong clocks, corrupts backups and kills the backup process. It
 *       checks that every consistent cut (one log position per group) restores to a gapless prefix
 *       of the writes, and that an intact backup always remains. It does not bootstrap a cluster
 *       from the restored states, and keeps the lease that admits one backup process at a time
 *       outside the metadata group; the tests with real processes cover both.
 *   <li>{@code TRANSACTIONS} kills or stalls two-phase commit coordinators and lock resolvers at
 *       any step. It checks that the history is strictly serializable, and that every snapshot and
 *       restored cut contains each transaction completely or not at all.
 *   <li>{@code REDIS} sends pipelines, blocking pops, consumer group commands, MULTI, WATCH and
 *       scripts through two balancers. It checks that all replies are consistent with one
 *       sequential Redis, and that no command takes effect after a rejected command of its
 *       pipeline. The B+trees that store collections have at most two levels.
 *   <li>{@code LARGE} is {@code REDIS} with limits so low that a command on three to seven records
 *       runs as a large transaction (two-phase locking with write intents), in steps of one to
 *       three records. The leases on these locks expire early, delayed duplicates of steps arrive,
 *       and balancers die at each step. The profile checks that no intent or uncommitted B+tree
 *       page is left, that listings and DBSIZE see each transaction atomically, and that no expired
 *       key reappears. Commands that block their thread while waiting for a page are not simulated.
 *   <li>{@code CACHES} adds two balancers with read caches to runs of the other profiles. The
 *       balancers pause and query deposed leaders, and the nodes' logs of changed keys, from which
 *       the caches are invalidated, are short. The profile checks that a quorum has confirmed each
 *       cached read, and that the read reflects a single instant after its start. Connections to
 *       the separate Redis port that serves stale reads must get bounded staleness,
 *       read-your-writes and monotonic reads.
 * </ul>
 *
 * <h2>Extending the simulator</h2>
 *
 * To add a fault, change {@code Fault.Kind}, {@code FaultPlanner} (when it occurs) and {@code
 * Nemesis} (how it is injected). A {@code CoverageMark} names a situation that some run of the full
 * build must reach. Take random numbers from {@code DeterministicRandom} only. The run that a seed
 * produces changes with the code, so regression tests must not depend on particular seeds.
 */
@NullMarked
package dev.flotilla.simulation;

import org.jspecify.annotations.NullMarked;
