/**
 * Deterministic simulation: whole clusters of real nodes, balancers and clients with simulated
 * time, disks, network and randomness, in one thread. The same seed gives the same run, byte for
 * byte.
 *
 * <p>{@link dev.flotilla.simulation.Simulation} executes one run of a {@code Scenario}, which
 * contains everything that is drawn from the seed before the run. The package {@code world}
 * simulates the environment, {@code faults} injects faults, {@code workload} simulates clients, and
 * {@code check} checks invariants after every event. The packages {@code control} and {@code
 * backup} run the control plane and the backup service.
 *
 * <h2>Profiles</h2>
 *
 * A run has 3 to 7 nodes, and faults for 6 to 20 virtual seconds. At most one replica of a group is
 * damaged at a time. The profiles add this:
 *
 * <ul>
 *   <li>{@code MVCC} compares etcd keyspaces with a model.
 *   <li>{@code PARALLEL} alone gives a node several threads for its state machines, as a server
 *       has.
 *   <li>{@code ELASTIC} and {@code BATCHES} have an operator who changes groups and drains a node,
 *       and faults at each step of a move. At most one group serves a slot, a retry gets its first
 *       answer in any group, lists and watches miss nothing, and every move ends.
 *   <li>{@code PLACEMENT} has 4 to 9 nodes in up to three zones, which die or become slow. No
 *       change lowers the number of live voters, only sick nodes are blamed, and the plan ends
 *       even.
 *   <li>{@code SITES} has two to four sites, 60 to 150 ms apart on links of 10 Mbit/s or more. They
 *       are cut off, slowed and destroyed during transactions and moves. No change gives a site a
 *       majority, leaders reach the first site that can lead, and distance alone causes no
 *       election, suspect node or aborted move. Routers and nodes are told their round trips.
 *   <li>{@code BACKUP} has wrong clocks, damaged backups and a killed agent. Every cut restores to
 *       a gapless prefix of the writes, and a whole backup always remains. It founds no cluster on
 *       the restored states, and keeps the writer's lease outside {@code meta}; the process tests
 *       cover both.
 *   <li>{@code TRANSACTIONS} has coordinators and resolvers that die or stall at any step. The
 *       history is strictly serializable, and every snapshot and restored cut has each transaction
 *       whole or not at all.
 *   <li>{@code REDIS} has two balancers with pipelines, blocking pops, consumer groups, MULTI,
 *       WATCH and scripts. All replies fit one sequential Redis, and nothing takes effect behind a
 *       refused command. It has no messages or sets, and no tree of more than two levels.
 *   <li>{@code LARGE} is {@code REDIS} with limits so low that a command of three to seven records
 *       is a large transaction, in steps of one to three records. Leases end early, steps are
 *       repeated late, and balancers die at each step. No intent or staged page is left, listings
 *       and DBSIZE have each transaction whole, and no expired key returns. No job waits for a page
 *       on its thread.
 *   <li>{@code CACHES} adds two balancers with caches to runs of the other profiles. They pause and
 *       ask deposed leaders, and journals are short. Each cached read has the answers that allow
 *       it, and shows one instant since it began. Connections to the port for stale reads keep to
 *       the bound, read their own writes and never go back.
 * </ul>
 *
 * <h2>Changing it</h2>
 *
 * To add a fault, change {@code Fault.Kind}, {@code FaultPlanner} (when) and {@code Nemesis} (how).
 * A {@code Mark} names a situation that some run of the full build must reach. Draw random numbers
 * from {@code DeterministicRandom} only. Seeds change their meaning with the code, so regression
 * tests must not depend on them.
 */
@NullMarked
package dev.flotilla.simulation;

import org.jspecify.annotations.NullMarked;
