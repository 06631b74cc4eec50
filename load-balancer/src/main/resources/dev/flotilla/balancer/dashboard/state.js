// The page's state: the newest snapshot and a bounded history. No DOM.

/** How far back charts and strips reach. */
export const HISTORY_SECONDS = 1_800;

/** After this long without data, charts show a gap. */
const GAP_SECONDS = 12;

/** Interval between history samples, unless the state changes. */
const MOMENT_MILLIS = 5_000;

/** Bounds the history even if snapshots arrive too fast. */
const MAX_POINTS = 2 * HISTORY_SECONDS;

/** The banner warns for this long after a slow operation, so that it does not flicker between two of them. */
const SLOW_WARNING_MILLIS = 15_000;

const MAX_GROUPS = 1024;
const MAX_MEMBERS = 64;
const MAX_FINDINGS = 100;
const MAX_NODES = 4096;
const MAX_BALANCERS = 256;
const MAX_SITES = 64;
const MAX_STEPS = 100;
const MAX_TARGETS = 64;
const MAX_LIMITS = 64;

const ROLES = new Set([
  'LEADER',
  'FOLLOWER',
  'CANDIDATE',
  'LEARNER',
  'FAILED',
  'JOINING',
  'REPLACED',
  'REMOVED',
  'UNREACHABLE',
]);

function number(value) {
  return typeof value === 'number' && Number.isFinite(value) ? value : null;
}

function text(value) {
  return typeof value === 'string' && value !== '' ? value : null;
}

function array(value, limit) {
  return Array.isArray(value) ? value.slice(0, limit) : [];
}

function object(value) {
  return value !== null && typeof value === 'object' ? value : {};
}

function member(raw) {
  const from = object(raw);
  const id = number(from.id);
  return {
    id: id ?? -1,
    node: text(from.node) ?? (id === null ? '?' : `n${id}`),
    address: text(from.address),
    role: ROLES.has(from.role) ? from.role : (text(from.role) ?? 'UNKNOWN'),
    voter: from.voter !== false,
    term: number(from.term),
    commitIndex: number(from.commitIndex),
    appliedIndex: number(from.appliedIndex),
    lastIndex: number(from.lastIndex),
    lag: number(from.lag),
    sinceContactMillis: number(from.sinceContactMillis),
    uptimeMillis: number(from.uptimeMillis),
    diskUsableBytes: number(from.diskUsableBytes),
    fsyncP99Micros: number(from.fsyncP99Micros),
    silentSince: number(from.silentSince),
    problem: text(from.problem),
  };
}

function group(raw) {
  const from = object(raw);
  const rates = object(from.load);
  const id = number(from.id) ?? 0;
  return {
    id,
    name: text(from.name) ?? `g${id}`,
    kind: text(from.kind) ?? 'kv',
    slots: number(from.slots),
    share: number(from.share),
    state: text(from.state) ?? 'active',
    wantedSlots: number(from.wantedSlots) ?? number(from.slots),
    leader: text(from.leader),
    term: number(from.term),
    voters: number(from.voters),
    answering: number(from.answering),
    quorum: from.quorum === true,
    keys: number(from.keys),
    bytes: number(from.bytes),
    rates: {
      reads: number(rates.reads),
      writes: number(rates.writes),
      failed: number(rates.failed),
    },
    members: array(from.members, MAX_MEMBERS)
      .map(member)
      .sort((a, b) => a.id - b.id),
  };
}

function texts(value) {
  return array(value, MAX_GROUPS).map(text).filter((each) => each !== null);
}

function move(raw) {
  const from = object(raw);
  return {
    source: text(from.source) ?? '?',
    target: text(from.target) ?? '?',
    trouble: text(from.trouble),
  };
}

/** The progress of a change of groups or nodes; null when nothing changes. */
function progress(raw) {
  const from = object(raw);
  if (from.done !== false) {
    return null;
  }
  return {
    slotsTotal: number(from.slotsTotal) ?? 0,
    slotsLeft: number(from.slotsLeft) ?? 0,
    bytesLeft: number(from.bytesLeft) ?? 0,
    secondsLeft: number(from.secondsLeft) ?? 0,
    longestPauseMicros: number(from.longestPauseMicros) ?? 0,
    moves: array(from.moves, MAX_GROUPS).map(move),
    steps: texts(from.steps),
  };
}

function node(raw) {
  const from = object(raw);
  return {
    name: text(from.name) ?? '?',
    address: text(from.address),
    zone: text(from.zone),
    answers: from.answers === true,
    health: text(from.health) ?? 'unknown',
    score: number(from.score),
    reason: text(from.reason),
    orders: texts(from.orders),
    groups: texts(from.groups),
    leaders: number(from.leaders),
    clientDelayMicros: number(from.clientDelayMicros),
    backgroundShare: number(from.backgroundShare),
    backgroundDebt: number(from.backgroundDebt),
    cpuCores: number(from.cpuCores),
    residentBytes: number(from.residentBytes),
    diskFreeBytes: number(from.diskFreeBytes),
  };
}

function site(raw) {
  const from = object(raw);
  return {
    name: text(from.name) ?? '',
    listed: from.listed === true,
    nodes: texts(from.nodes),
    answering: number(from.answering),
    leaders: number(from.leaders),
    stoppedByLoss: texts(from.stoppedByLoss),
    majorityOf: texts(from.majorityOf),
  };
}

function balancer(raw) {
  const from = object(raw);
  const fields = ['name', 'state', 'version', 'http', 'redis', 'redisSentinel'];
  return { ...Object.fromEntries(fields.map((field) => [field, text(from[field]) ?? ''])), masters: texts(from.masters) };
}

function step(raw) {
  const from = object(raw);
  return {
    state: text(from.state) ?? 'waiting',
    action: text(from.action) ?? '?',
    reason: text(from.reason) ?? '?',
    waitsFor: text(from.waitsFor) ?? '?',
    seconds: number(from.seconds),
  };
}

/** The planner's steps; null while they are not known. */
function placement(raw) {
  if (raw === null || typeof raw !== 'object') {
    return null;
  }
  return {
    paused: raw.paused === true,
    steps: array(raw.steps, MAX_STEPS).map(step),
    moreSteps: number(raw.moreSteps) ?? 0,
  };
}

function hotSlot(raw) {
  const from = object(raw);
  return {
    group: text(from.group) ?? '?',
    slot: number(from.slot) ?? 0,
    share: number(from.share) ?? 0,
    requestsPerSecond: number(from.requestsPerSecond),
  };
}

/** Null when the cluster knows of no backup. */
function backup(raw) {
  if (raw === null || typeof raw !== 'object') {
    return null;
  }
  return {
    known: raw.known !== false,
    restorableAgeMillis: number(raw.restorableAgeMillis),
    targets: array(raw.targets, MAX_TARGETS).map(object).map((target) => ({
      name: text(target.name) ?? '?',
      known: target.ageKnown !== false,
      continuous: target.continuous === true,
      stopped: target.stopped === true,
      restorableAgeMillis: number(target.restorableAgeMillis),
      backupAgeMillis: number(target.backupAgeMillis),
      limitMillis: number(target.limitMillis),
      late: target.late === true,
    })),
  };
}

function finding(raw, at) {
  const from = object(raw);
  return {
    at,
    severity: from.severity === 'bad' ? 'bad' : 'warn',
    text: text(from.text) ?? '',
    groups: new Set(texts(from.groups)),
    commands: texts(from.commands),
    runbook: text(from.runbook) ?? '',
    since: number(from.since),
  };
}

/** Returns the URL if it is http or https, otherwise null. */
export function safeLink(value) {
  try {
    const url = new URL(value);
    return url.protocol === 'http:' || url.protocol === 'https:' ? url.href : null;
  } catch {
    return null;
  }
}

/** Validates field types, fills in defaults, and sorts groups and members by id. */
export function normalise(raw) {
  const from = object(raw);
  const at = number(from.at) ?? 0;
  return {
    at,
    conclusion: text(from.conclusion) ?? '',
    findings: array(from.findings, MAX_FINDINGS).map((each) => finding(each, at)),
    clusterId: text(from.clusterId),
    version: text(from.version),
    ringEpoch: number(from.ringEpoch),
    progress: progress(from.progress),
    spareNodes: texts(from.spareNodes),
    nodes: array(from.nodes, MAX_NODES).map(node),
    balancers: array(from.balancers, MAX_BALANCERS).map(balancer),
    limits: { balancer: text(from.limits?.balancer) ?? '', uses: uses(from.limits?.uses) },
    nodeMemory: uses(from.nodeMemory),
    sites: array(from.sites, MAX_SITES).map(site),
    roundTrips: array(from.roundTrips, MAX_SITES * MAX_SITES).map(object),
    placement: placement(from.placement),
    hotSlots: array(from.hotSlots, MAX_GROUPS).map(hotSlot),
    backup: backup(from.backup),
    quotas: Array.isArray(from.quotas) ? from.quotas : [],
    chaos: from.chaos === true,
    faults: new Map(Object.entries(object(from.faults)).map(([name, actions]) => [name, texts(actions)])),
    clusterArguments: text(from.clusterArguments) ?? '',
    insecure: from.insecure === true,
    grafana: safeLink(from.grafana),
    groups: array(from.groups, MAX_GROUPS)
      .map(group)
      .sort((a, b) => a.id - b.id),
    load: load(from.load),
  };
}

function uses(raw) {
  return array(raw, MAX_LIMITS).map(object).map((use) => ({
    limit: text(use.limit) ?? '?',
    used: number(use.used) ?? 0,
    max: number(use.max) || 1,
    node: text(use.node),
    caller: text(use.caller),
    callerUsed: number(use.callerUsed),
    callerMax: number(use.callerMax),
    cache: use.cache === true,
    nearlyFull: use.nearlyFull === true,
  }));
}

/** The operations of all balancers, as their callers have sent them. */
function load(raw) {
  const from = object(raw);
  const latency = from.latencyMicros;
  const sources = object(from.sources);
  return {
    rates: { reads: number(from.reads), writes: number(from.writes), direct: number(from.direct) },
    failed: number(from.failed),
    slow: number(from.slow),
    latencyMicros:
      latency === null || typeof latency !== 'object'
        ? null
        : { p50: number(latency.p50), p99: number(latency.p99), p999: number(latency.p999) },
    balancers: texts(sources.balancers).length,
    warning: text(sources.warning),
  };
}

/** Whether a group is ok, or the severity of the worst finding about it. */
export function levelOf(group, findings) {
  // The finding about a dead node may name only another of its groups.
  const unnamed = group.answering < group.voters && group.state !== 'founding' ? 'warn' : 'ok';
  return findings.find((each) => each.groups.has(group.name))?.severity ?? unnamed;
}

/** Operations per second of all kinds; null when none is known. */
export function totalRate(rates) {
  const values = Object.values(rates).filter((value) => value !== null);
  return values.length === 0 ? null : values.reduce((sum, value) => sum + value, 0);
}

/** Columns of numbers over the last minutes; column 0 is the time in seconds, growing. */
export class History {
  constructor(columns, spanSeconds = HISTORY_SECONDS) {
    this.columns = Array.from({ length: columns + 1 }, () => []);
    this.spanSeconds = spanSeconds;
  }

  /** Adds a row; after a pause a row of nulls goes before it, so that the line shows a gap. */
  push(atSeconds, values) {
    const times = this.columns[0];
    let at = atSeconds;
    if (times.length > 0) {
      const last = times[times.length - 1];
      if (at < last - 5) {
        this.clear();
      } else if (at <= last) {
        at = last + 0.001;
      } else if (at - last > GAP_SECONDS) {
        this.#row(last + 1, values.map(() => null));
      }
    }
    this.#row(at, values);
    while (times[0] < at - this.spanSeconds || times.length > MAX_POINTS) {
      this.columns.forEach((column) => column.shift());
    }
  }

  clear() {
    this.columns.forEach((column) => {
      column.length = 0;
    });
  }

  #row(at, values) {
    this.columns[0].push(at);
    values.forEach((value, i) => this.columns[i + 1].push(value));
  }
}

/** Everything the views draw from. */
export class State {
  snapshot = null;
  /** reads, writes, direct, failed: per second. */
  rates = new History(4);
  /** p50, p99, p99.9: microseconds. */
  latency = new History(3);
  /** [{at, lost, endangered}]: names of the groups that took no writes, or had warnings. */
  moments = [];
  /** The time of the newest sample in which an operation took over a second. */
  #lastSlowAt = -Infinity;

  /** Replaces the history with the one that the balancer sends on connecting. */
  acceptPast(raw) {
    this.rates.clear();
    this.latency.clear();
    this.moments = [];
    this.#lastSlowAt = -Infinity;
    for (const each of array(raw.moments, MAX_POINTS).map(object)) {
      const at = number(each.at) ?? 0;
      this.#pushTraffic(at, load(each.load));
      this.#pushMoment(at, texts(each.lost), texts(each.endangered));
    }
  }

  /** Applies a raw snapshot. */
  accept(raw) {
    const snapshot = normalise(raw);
    this.#pushTraffic(snapshot.at, snapshot.load);
    this.snapshot = { ...snapshot, hasSlowOperations: snapshot.at - this.#lastSlowAt < SLOW_WARNING_MILLIS };
    const groups = (level) => snapshot.groups.filter((each) => levelOf(each, snapshot.findings) === level).map(({ name }) => name);
    this.#pushMoment(snapshot.at, groups('bad'), groups('warn'));
  }

  #pushTraffic(atMillis, { rates, failed, slow, latencyMicros }) {
    if (slow > 0) {
      this.#lastSlowAt = atMillis;
    }
    const at = atMillis / 1000;
    this.rates.push(at, [rates.reads, rates.writes, rates.direct, failed]);
    const l = latencyMicros ?? { p50: null, p99: null, p999: null };
    this.latency.push(at, [l.p50, l.p99, l.p999].map((v) => (v === null ? null : Math.max(1, v))));
  }

  /** Appends a sample. It replaces the last one if that is recent and unchanged. */
  #pushMoment(at, lost, endangered) {
    const moment = { at, lost: new Set(lost), endangered: new Set(endangered), key: `${lost}/${endangered}` };
    const [before, last] = this.moments.slice(-2);
    if (last !== undefined && last.key === moment.key && last.key === before.key && at - before.at < MOMENT_MILLIS) {
      this.moments.pop();
    }
    this.moments.push(moment);
    while (this.moments[0].at < at - HISTORY_SECONDS * 1000 || this.moments.length > MAX_POINTS) {
      this.moments.shift();
    }
  }

  /** A group of the newest snapshot, or null. */
  group(name) {
    return this.snapshot?.groups.find((g) => g.name === name) ?? null;
  }
}
