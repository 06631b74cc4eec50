package dev.flotilla.simulation.mutants;

import dev.flotilla.simulation.CachedRuns;
import dev.flotilla.simulation.ContendedRuns;
import dev.flotilla.simulation.LargeRuns;
import dev.flotilla.simulation.Scenario;
import dev.flotilla.simulation.Scenarios;
import dev.flotilla.simulation.ScriptedRuns;
import dev.flotilla.simulation.SiteRuns;
import dev.flotilla.simulation.faults.Fault.Kind;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;

/**
 * Where to look for a mutant. The swarm finds most of them; what needs a rare coincidence is looked
 * for in small clusters that get the relevant faults much more often. Whatever a focus does, the
 * swarm may do too, only more seldom.
 */
enum Focus {
  /** Everything, as drawn. */
  SWARM(new Script(seed -> Scenarios.generate(seed, Scenarios.Profile.SWARM))),

  /** Leaders come and go, messages are repeated. */
  ELECTIONS(sketch ->
      sketch
          .nodes(3, 5)
          .links(120)
          .fault(Kind.ISOLATE, 700, 100, 1_000)
          .fault(Kind.PARTITION, 1_000, 100, 1_000)
          .fault(Kind.KILL, 800, 20, 400)
          .fault(Kind.TRANSFER, 700, 300, 600)
          .fault(Kind.ONE_WAY, 2_500, 300, 1_500)),

  /** Reads by lease, from leaders that sleep, are cut off, or transfer leadership. */
  LEASES(sketch ->
      sketch
          .leases(true)
          .balancers(2)
          .links(30)
          .work(5, 3, 20, 60, 90)
          .fault(Kind.PAUSE, 1_300, 100, 1_200)
          .fault(Kind.PARTITION, 600, 200, 1_000)
          .fault(Kind.TRANSFER, 600, 300, 600)
          .fault(Kind.WALL_JUMP, 1_000, 0, 0)
          .fault(Kind.CONNECTION_BREAK, 300, 0, 0)),

  /** Reads by rounds, from leaders that sleep or are cut off from their group. */
  READS(sketch ->
      sketch
          .leases(false)
          .balancers(2)
          .slowLinks()
          .work(6, 3, 10, 60, 0)
          .fault(Kind.PAUSE, 1_500, 300, 2_500)
          .fault(Kind.PARTITION, 900, 400, 2_500)
          .fault(Kind.TRANSFER, 1_500, 500, 1_000)
          .fault(Kind.KILL, 2_500, 50, 600)),

  /** Leaders are cut off with entries of their own, and connections break. */
  TAILS(sketch ->
      sketch
          .nodes(3, 5)
          .balancers(2)
          .links(60)
          .leases(false)
          .append(256)
          .compaction(4_000, 1 << 20)
          .work(6, 4, 10, 10, 0)
          .fault(Kind.PARTITION, 800, 300, 2_000)
          .fault(Kind.ISOLATE, 1_200, 300, 1_600)
          .fault(Kind.CONNECTION_BREAK, 250, 0, 0)
          .fault(Kind.KILL, 1_500, 20, 300)),

  /** The power goes, often in the middle of something. */
  CRASHES(sketch ->
      sketch
          .work(6, 4, 10, 10, 0)
          .compaction(20, 2 << 10)
          .fault(Kind.POWER_CUT_INSIDE, 600, 0, 0)
          .fault(Kind.POWER_LOSS, 1_200, 50, 400)
          .fault(Kind.POWER_LOSS_OF_ALL, 2_500, 50, 400)
          .fault(Kind.ISOLATE, 2_500, 300, 1_500)),

  /** Followers miss what is compacted away meanwhile. */
  SNAPSHOTS(sketch ->
      sketch
          .work(6, 30, 10, 10, 0)
          .expiring(20)
          .snapshotChunks(256)
          .compaction(5, 512)
          .keep(128)
          .links(8)
          .fault(Kind.ISOLATE, 500, 200, 900)
          .fault(Kind.TRANSFER, 1_000, 300, 600)
          .fault(Kind.KILL, 1_500, 300, 1_500)
          .fault(Kind.POWER_LOSS, 1_500, 100, 1_000)
          .fault(Kind.POWER_CUT_INSIDE, 1_500, 0, 0)
          .fault(Kind.CONNECTION_BREAK, 1_500, 0, 0)),

  /** Snapshots travel slowly, in small parts, and the power goes where they arrive. */
  TRANSFERS(sketch ->
      sketch
          .work(3, 60, 50, 10, 0)
          .snapshotChunks(64)
          .compaction(5, 512)
          .keep(128)
          .links(5)
          .fault(Kind.ISOLATE, 1_000, 300, 900)
          .fault(Kind.POWER_LOSS, 250, 20, 200)),

  /** Bits rot, and the damaged node comes back soon. */
  DAMAGE(sketch ->
      sketch
          .work(6, 4, 10, 10, 0)
          .compaction(1_000, 16 << 10)
          .fault(Kind.BIT_ROT, 300, 20, 200)
          .fault(Kind.WIPE, 4_000, 20, 200)),

  /** Disks are lost, and leaders soon after. */
  LOST_DISKS(sketch ->
      sketch
          .work(6, 4, 10, 10, 0)
          .compaction(1_000, 16 << 10)
          .fault(Kind.WIPE, 400, 20, 200)
          .fault(Kind.ISOLATE, 900, 100, 900)
          .fault(Kind.KILL, 900, 20, 300)),

  /** Clients and balancers are left in doubt, and ask again. */
  RETRIES(sketch ->
      sketch
          .balancers(2)
          .links(10)
          .compaction(10, 1 << 10)
          .work(8, 3, 10, 15, 0)
          .fault(Kind.KILL, 700, 20, 300)
          .fault(Kind.ISOLATE, 1_000, 200, 1_500)
          .fault(Kind.BALANCER_RESTART, 2_000, 0, 0)
          .fault(Kind.CONNECTION_BREAK, 1_000, 0, 0)
          .fault(Kind.TRANSFER, 1_500, 500, 1_000)),

  /** Ordered stores, with retries, snapshots and changes of leaders. */
  MVCC(sketch ->
      sketch
          .store(Scenario.Store.MVCC)
          .balancers(2)
          .links(10)
          .compaction(20, 2 << 10)
          .work(6, 4, 10, 25, 0)
          .fault(Kind.KILL, 900, 20, 300)
          .fault(Kind.ISOLATE, 1_500, 200, 1_500)
          .fault(Kind.TRANSFER, 1_500, 500, 1_000)),

  /** Balancers are left alone with a deposed leader for longer than a request may take. */
  ANSWERS(sketch ->
      sketch
          .balancers(2)
          .links(30)
          .work(8, 4, 10, 20, 0)
          .fault(Kind.PARTITION, 1_500, 2_500, 4_000)
          .fault(Kind.TRANSFER, 2_000, 300, 600)),

  /** Balancers come with a wrong ring. */
  RINGS(sketch ->
      sketch
          .groups(3)
          .balancers(2)
          .work(6, 6, 10, 50, 0)
          .fault(Kind.BALANCER_RESTART, 1_000, 300, 2_000)),

  /** Members come and go while leaders do. */
  MEMBERS(sketch ->
      sketch
          .spare(3)
          .links(20)
          .work(4, 4, 15, 20, 0)
          .compaction(10, 1 << 10)
          .fault(Kind.MEMBERS, 500, 0, 0)
          .fault(Kind.ISOLATE, 1_200, 100, 900)
          .fault(Kind.PARTITION, 1_200, 100, 900)
          .fault(Kind.KILL, 1_500, 20, 300)
          .fault(Kind.TRANSFER, 1_500, 300, 600)),

  /** Leaders begin to change members when nobody hears them any more. */
  CUT_OFF(sketch ->
      sketch
          .nodes(3, 3)
          .spare(2)
          .balancers(2)
          .links(5)
          .work(3, 4, 20, 10, 0)
          .compaction(2, 256)
          .keep(128)
          .fault(Kind.STRAND, 900, 400, 900)
          .fault(Kind.MEMBERS, 150, 0, 0)),

  /** Slots move there and back under load, while nodes restart and clocks differ. */
  MOVES(new Script(MoveScenarios::thereAndBack)),

  /** Moves are aborted, their steps come late, and their decisions take long. */
  LATE_STEPS(new Script(MoveScenarios::lateSteps)),

  /** Answers to clients are lost just before their slots move. */
  REROUTES(new Script(MoveScenarios::lostAnswers)),

  /** The same, for writes in batches. */
  BATCHES(new Script(seed -> MoveScenarios.lostAnswers(seed).with(Scenario.Feature.BATCHES))),

  /** Nodes join. */
  GROWTH(new Script(ScriptedRuns::growth)),

  /** The only free node has no room. */
  FULL_TARGET(new Script(ScriptedRuns::fullTarget)),

  /** An operator works against the planner. */
  LEADERS_MOVED_BACK(new Script(ScriptedRuns::leadersMovedBack)),

  /** Nodes are away, and not dead. */
  MAINTENANCE(new Script(ScriptedRuns::maintenance)),

  /** The driver hears too little. */
  LATE_REPORTS(new Script(ScriptedRuns::lateReports)),

  /** Half of the nodes are down. */
  MANY_DOWN(new Script(ScriptedRuns::manyDown)),

  /** A group needs two changes, and a target is dead. */
  STUCK_MOVE(new Script(ScriptedRuns::stuckMove)),

  /** All nodes are slow, and then two are sick. */
  SICKNESS(new Script(ScriptedRuns::sickness)),

  /** Slots should move while a node is down. */
  UNEVEN_BYTES(new Script(ScriptedRuns::unevenBytes)),

  // The runs over several sites.
  LAST_SITE_AWAY(new Script(SiteRuns::lastSiteAway)),
  FIRST_SITE_AWAY(new Script(SiteRuns::firstSiteAway)),
  FIRST_SITE_PAUSED(new Script(SiteRuns::firstSitePaused)),
  THREE_AND_ONE(new Script(SiteRuns::threeAndOne)),
  SECOND_SITE_LEFT_OUT(new Script(SiteRuns::secondSiteLeftOut)),
  ONLY_DISTANCE(new Script(SiteRuns::onlyDistance)),

  /** Backups of a cluster whose clients write as fast as they can. */
  CUTS(new Script(ScriptedRuns::cuts)),

  /** New backups are damaged. */
  DAMAGED_BACKUPS(new Script(ScriptedRuns::damagedBackups)),

  /** One of the clocks that pruning asks is a month ahead. */
  WRONG_CLOCKS(new Script(ScriptedRuns::wrongClocks)),

  /** Cuts meet leaders that have no majority. */
  DESERTED_LEADERS(new Script(ScriptedRuns::desertedLeaders)),

  /** Transactions follow each other without a pause. */
  BUSY_TRANSACTIONS(new Script(ContendedRuns::busy)),

  /** The steps of transactions come late and twice. */
  LATE_TRANSACTIONS(new Script(ContendedRuns::lateSteps)),

  /** Slots move with the locks, decisions and fences of dead coordinators. */
  MOVING_TRANSACTIONS(new Script(ContendedRuns::moves)),

  /** A resolver cannot reach the locks of a decision. */
  ABSENT_PARTICIPANT(new Script(ContendedRuns::absentParticipant)),

  /** Cuts meet transactions. */
  CUT_TRANSACTIONS(new Script(ContendedRuns::cuts)),

  /** Redis's clients compete for few keys through two balancers. */
  BUSY_REDIS(new Script(seed -> ContendedRuns.ofRedis(ContendedRuns.busy(seed)))),

  /** Redis's commits lose their answers. */
  LATE_REDIS(new Script(seed -> ContendedRuns.ofRedis(ContendedRuns.lateSteps(seed)))),

  /** Slots move with the parts of collections. */
  MOVING_REDIS(new Script(seed -> ContendedRuns.ofRedis(ContendedRuns.moves(seed)))),

  /** Cuts meet Redis's commits. */
  CUT_REDIS(new Script(seed -> ContendedRuns.ofRedis(ContendedRuns.cuts(seed)))),

  /** Many Redis clients with disjoint keys share transactions, and a node restarts. */
  SHARED_COMMITS(new Script(ContendedRuns::sharedCommits)),

  /** Hash fields expire by clocks that differ. */
  EXPIRING_FIELDS(new Script(seed -> ContendedRuns.ofExpiringFields(ContendedRuns.busy(seed)))),
  /** Large transactions compete with ordinary ones. */
  BUSY_LARGE(new Script(LargeRuns::busy)),

  /** Large transactions must finish under constant writes. */
  HOT_LARGE(new Script(LargeRuns::hotKeys)),

  /** The steps of large transactions come late, and their leases run out. */
  LATE_LARGE(new Script(LargeRuns::lateSteps)),

  /** Keys fall due under intents. */
  QUIET_LARGE(new Script(LargeRuns::quiet)),

  /** Slots move with their intents. */
  MOVING_LARGE(new Script(LargeRuns::moves)),

  /** Cuts meet the intents of dead balancers. */
  CUT_LARGE(new Script(LargeRuns::cuts)),

  /** The key counters meet all faults, and upgrades. */
  KEY_COUNTS(new Script(seed -> Scenarios.generate(seed, Scenarios.Profile.REDIS))),

  /** DBSIZE and FLUSHDB meet moves and locks. */
  MOVING_KEY_COUNTS(
      new Script(seed ->
          ContendedRuns.ofRedis(ContendedRuns.movesOfLocks(seed))
              .with(Scenario.Feature.REDIS_KEY_COUNTS))),

  /** Quotas meet all faults of a cluster whose slots move. */
  QUOTAS(new Script(seed -> Scenarios.generate(seed, Scenarios.Profile.QUOTAS))),

  /** Backups of a cluster with quotas are restored. */
  CUT_QUOTAS(new Script(seed -> ContendedRuns.cuts(seed).with(Scenario.Feature.QUOTAS))),

  /** As BUSY_REDIS, but all reads go to the leaders. */
  UNCACHED_REDIS(
      new Script(seed ->
          ContendedRuns.ofRedis(ContendedRuns.busy(seed)).with(Scenario.Feature.UNCACHED_READS))),

  /** Caches follow keys that keep changing. */
  BUSY_CACHES(new Script(CachedRuns::busy)),

  /** A balancer falls behind the journal. */
  LAGGING_CACHES(new Script(CachedRuns::lagging)),

  /** Cached keys expire in a quiet group. */
  QUIET_CACHES(new Script(CachedRuns::quiet)),

  /** Roll calls reach leaders that were deposed. */
  DEPOSED_CACHES(new Script(CachedRuns::deposed)),

  /** Roll calls meet lost disks and new voters. */
  CACHED_MEMBERS(new Script(CachedRuns::members)),

  /** Transactions lock cached keys. */
  CACHED_LOCKS(new Script(CachedRuns::locks)),

  /** Cached keys move. */
  CACHED_MOVES(new Script(CachedRuns::moves)),

  /** A cache lives through restores. */
  CACHED_RESTORES(new Script(CachedRuns::restores)),

  /** Counters are read and raised at both of Redis's ports. */
  CACHED_REDIS(new Script(CachedRuns::redis));

  /** Gives the scenario of each seed. */
  private record Script(LongFunction<Scenario> scenarios) {}

  private final Script script;

  Focus(Script script) {
    this.script = script;
  }

  Focus(UnaryOperator<Sketch> changes) {
    this(new Script(seed -> changes.apply(new Sketch(seed)).scenario()));
  }

  /** The scenario of a seed. */
  Scenario scenario(long seed) {
    return script.scenarios.apply(seed);
  }
}
