// Operator actions: leadership transfer and fault injection. Each asks for confirmation.

import { ask, toast } from './dialogs.js';
import { describe, Failure, post } from './http.js';
import { quorumsAtStake } from './verdict.js';

const FAULT = {
  kill: {
    verb: 'Kill',
    text: (node) => `The process of ${node} ends immediately, as with kill -9.`,
    stopsNode: true,
  },
  pause: {
    verb: 'Pause',
    text: (node) => `The process of ${node} stops responding until it is resumed.`,
    stopsNode: true,
  },
  resume: {
    verb: 'Resume',
    text: (node) => `The process of ${node} continues.`,
    stopsNode: false,
  },
  restart: {
    verb: 'Restart',
    text: (node) => `The process of ${node} starts again. If it runs, it transfers its leaderships and ends first.`,
    stopsNode: true,
  },
};

const OLD = 'The page shows stale data; the cluster may have changed.';
const CHANGED = 'The cluster has changed while this question was open.';

/** The text of the confirmation dialog for a fault. Pure. */
export function faultLines(action, node, snapshot, isLive) {
  const fault = FAULT[action];
  const lines = [fault.text(node)];
  const groups = snapshot.groups.filter((g) => g.members.some((m) => m.node === node));
  const led = groups.filter((g) => g.leader === node).map((g) => g.name);
  if (fault.stopsNode && led.length > 0) {
    lines.push(`${node} leads ${led.join(', ')}: another member must be elected.`);
  }
  const stakes = fault.stopsNode ? quorumsAtStake(snapshot, node) : [];
  if (stakes.length > 0) {
    lines.push(`This breaks a quorum: ${stakes.join('; ')}.`);
  }
  return isLive ? lines : [...lines, OLD];
}

/**
 * A yes counts only for what the user has read. A quorum may come to be at stake meanwhile.
 *
 * @param question as for {@link ask}, with a function that gives the current lines
 */
async function askUntilCurrent(question) {
  for (let preface = []; ; preface = [CHANGED]) {
    const lines = question.lines();
    if (!(await ask({ ...question, lines: [...preface, ...lines] }))) {
      return false;
    }
    if (question.lines().every((line) => lines.includes(line))) {
      return true;
    }
  }
}

export class Actions {
  #state;
  #isLive;
  #running = new Set();

  /**
   * @param isLive returns whether the displayed data is current
   */
  constructor(state, isLive) {
    this.#state = state;
    this.#isLive = isLive;
  }

  async stepDown(groupName) {
    const leader = () => this.#state.group(groupName)?.leader ?? null;
    if (leader() === null) {
      toast(`${groupName} has no leader.`, 'warn');
      return;
    }
    const lines = () => [
      `${leader() ?? 'Its next leader'} transfers leadership to its most up-to-date follower. Writes pause for a moment.`,
      ...(this.#isLive() ? [] : [OLD]),
    ];
    await this.#confirmAndRun(
      { title: `Step down the leader of ${groupName}?`, lines, verb: 'Step down', danger: false },
      `step down ${groupName}`,
      async () => {
        const answer = await post('/api/step-down', { group: groupName });
        const message = typeof answer.message === 'string' ? answer.message : '';
        const leads = typeof answer.leader === 'string' ? `${answer.leader} leads ${groupName}` : '';
        const text = message || leads || `${groupName}: ${answer.done === true ? 'done' : 'not done'}`;
        toast(text, answer.done === true ? 'ok' : 'warn');
      },
    );
  }

  async fault(action, node) {
    if (this.#state.snapshot === null || !Object.hasOwn(FAULT, action)) {
      return;
    }
    const { verb } = FAULT[action];
    const lines = () => faultLines(action, node, this.#state.snapshot, this.#isLive());
    await this.#confirmAndRun(
      { title: `${verb} ${node}?`, lines, verb, danger: FAULT[action].stopsNode },
      `${action} ${node}`,
      async () => {
        const answer = await post('/api/chaos', { action, node });
        toast(typeof answer.message === 'string' ? answer.message : `${verb} ${node}: done`);
      },
    );
  }

  async #confirmAndRun(question, name, act) {
    if (this.#running.has(name)) {
      toast(`${name}: still in progress.`, 'warn');
      return;
    }
    this.#running.add(name);
    try {
      if (await askUntilCurrent(question)) {
        await act();
      }
    } catch (error) {
      const why = error instanceof Failure ? describe(error) : String(error.message);
      toast(`${question.title.slice(0, -1)}: ${why}`, 'bad');
    } finally {
      this.#running.delete(name);
    }
  }
}
