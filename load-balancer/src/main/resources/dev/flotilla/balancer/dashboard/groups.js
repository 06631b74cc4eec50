// The cards, one per group. A healthy group is one line until it is opened.

import { byId, prefersReducedMotion, h, icon, reconcile, setAttr, setIcon, setText, show } from './dom.js';
import { integer, list, percent, rate, size } from './format.js';
import { memberTable } from './members.js';
import { levelOf } from './state.js';
import { strip } from './strip.js';
import { groupWord } from './verdict.js';

/** Further groups in trouble stay closed: one dead node can affect many groups. */
const MAX_OPENED_BY_TROUBLE = 3;

/** The filter is shown for this many groups or more. */
const FILTER_FROM = 5;

/** The groups that match the filter, unhealthy ones first. Pure. */
export function matching({ groups, findings }, text, onlyTrouble) {
  const wanted = text.trim().toLowerCase();
  const order = (group) => LEVELS.indexOf(levelOf(group, findings));
  return groups.toSorted((a, b) => order(a) - order(b)).filter((group) => {
    if (onlyTrouble && levelOf(group, findings) === 'ok') {
      return false;
    }
    return (
      wanted === '' ||
      group.name.toLowerCase().includes(wanted) ||
      group.members.some((member) => member.node.toLowerCase().includes(wanted))
    );
  });
}

const LEVELS = ['bad', 'warn', 'ok'];

function fact(label, value) {
  return h('div', { class: 'fact' }, h('dt', { text: label }), h('dd', {}, value));
}

export class GroupsView {
  #cards = byId('group-cards');
  #filter = byId('group-filter');
  #onlyTrouble = byId('group-trouble');
  #actions;
  #state = null;
  /** Whether a group's card is open. Only the user sets it. */
  #unfolded = new Map();
  #troubled = new Set();

  /** @param actions stepDown(group) and fault(action, node) */
  constructor(actions) {
    this.#actions = actions;
    this.#filter.addEventListener('input', () => this.#draw());
    this.#onlyTrouble.addEventListener('change', () => this.#draw());
    byId('groups-expand').addEventListener('click', () => {
      const open = !this.#isAnyOpen();
      this.#unfolded.clear();
      if (open) {
        this.#state?.snapshot?.groups.forEach((group) => this.#unfolded.set(group.name, true));
      }
      this.#draw();
    });
  }

  update(state) {
    this.#state = state;
    if (state.snapshot !== null) {
      this.#draw();
    }
  }

  /** Brings a group's card into view and gives it the focus. */
  reveal(name) {
    const groups = this.#state?.snapshot?.groups ?? [];
    if (!groups.some((group) => group.name === name)) {
      return false;
    }
    if (!this.#matching().some((group) => group.name === name)) {
      this.#filter.value = '';
      this.#onlyTrouble.checked = false;
    }
    this.#unfolded.set(name, true);
    this.#draw();
    const card = this.#cards.querySelector(`[data-group="${CSS.escape(name)}"]`);
    card?.querySelector('h3 button')?.focus({ preventScroll: true });
    card?.scrollIntoView({ block: 'nearest', behavior: prefersReducedMotion() ? 'auto' : 'smooth' });
    return card !== null;
  }

  #matching() {
    return matching(this.#state.snapshot, this.#filter.value, this.#onlyTrouble.checked);
  }

  #isAnyOpen() {
    return [...this.#unfolded.values()].some((open) => open);
  }

  #draw() {
    if (this.#state === null || this.#state.snapshot === null) {
      return;
    }
    const groups = this.#state.snapshot.groups;
    const found = this.#matching();
    this.#forget(groups);
    this.#openTroubled(found);

    const filtered = this.#filter.value !== '' || this.#onlyTrouble.checked;
    show(byId('group-tools'), filtered || groups.length >= FILTER_FROM);
    setText(byId('groups-expand'), this.#isAnyOpen() ? 'Collapse all' : 'Expand all');
    setText(byId('groups-note'), this.#note(groups, found));

    const lostFocus = reconcile(
      this.#cards,
      found,
      (group) => group.name,
      (group) => this.#card(group),
    );
    if (lostFocus) {
      byId('page-title').focus({ preventScroll: true });
    }
  }

  #note(groups, found) {
    if (groups.length === 0) {
      return 'This balancer knows of no group.';
    }
    if (found.length === 0) {
      return this.#onlyTrouble.checked && this.#filter.value === ''
        ? 'No group is in trouble.'
        : 'No group matches.';
    }
    if (found.length < groups.length) {
      return `${found.length} of ${groups.length} groups`;
    }
    const spare = this.#state.snapshot.spareNodes;
    return spare.length === 0 ? '' : `Nodes without replicas: ${list(spare)}`;
  }

  #forget(groups) {
    const names = new Set(groups.map((group) => group.name));
    for (const name of this.#unfolded.keys()) {
      if (!names.has(name)) {
        this.#unfolded.delete(name);
      }
    }
  }

  /** The worst groups are open while they are in trouble, unless the user has decided. */
  #openTroubled(sorted) {
    const { findings } = this.#state.snapshot;
    const troubled = sorted.filter((group) => levelOf(group, findings) !== 'ok');
    this.#troubled = new Set(troubled.slice(0, MAX_OPENED_BY_TROUBLE).map((group) => group.name));
  }

  #isOpen(name) {
    return this.#unfolded.get(name) ?? this.#troubled.has(name);
  }

  #card(group) {
    const name = group.name;
    const titleId = `group-${group.id}-title`;
    const levelIcon = icon('ok');
    const levelWord = h('span');
    const leader = h('strong');
    const term = h('span');
    const share = h('span');
    const reads = h('span');
    const writes = h('span');
    const failed = h('span');
    const keys = h('span');
    const stored = h('span');
    const past = strip();
    const table = memberTable(name, (action, node) => this.#actions.fault(action, node));
    const fold = h('button', {
      type: 'button',
      class: 'fold',
      on: {
        click: () => {
          this.#unfolded.set(name, !this.#isOpen(name));
          this.#draw();
        },
      },
    }, icon('chevron'), h('span', { id: titleId, class: 'name', text: name }));
    const stepDown = h('button', {
      type: 'button',
      class: 'small',
      'data-testid': 'step-down',
      'data-needs': 'operate',
      'aria-label': `Step down the leader of ${name}`,
      text: 'Step down',
      on: { click: () => this.#actions.stepDown(name) },
    });
    const root = h(
      'article',
      {
        class: 'card',
        'data-testid': 'group-card',
        'data-group': name,
        'aria-labelledby': titleId,
      },
      h(
        'div',
        { class: 'card-head' },
        h('h3', {}, fold),
        h('span', { class: 'level' }, levelIcon, levelWord),
        h(
          'dl',
          { class: 'facts' },
          fact('Leader', leader),
          fact('Term', term),
          group.kind === 'kv' ? fact('Share', share) : fact('Kind', group.kind),
          fact('Keys', keys),
          fact('Size', stored),
          fact('Reads/s', reads),
          fact('Writes/s', writes),
          fact('Failed/s', failed),
        ),
        h('span', { class: 'card-tools' }, stepDown),
      ),
      past.root,
      table.root,
    );

    const update = (now) => {
      const level = levelOf(now, this.#state.snapshot.findings);
      setAttr(root, 'data-leader', now.leader ?? '');
      setAttr(root, 'data-quorum', now.quorum);
      setAttr(root, 'data-level', level);
      setIcon(levelIcon, now.state === 'founding' ? 'candidate' : level);
      setText(levelWord, now.state === 'active' ? groupWord(now) : `${groupWord(now)}; ${now.state === 'founding' ? 'bootstrapping' : now.state}`);
      setText(leader, now.leader ?? 'none');
      setAttr(leader, 'data-mark', now.leader === null ? 'bad' : null);
      setText(term, integer(now.term));
      setText(share, now.share === null ? integer(now.slots) : percent(now.share));
      setText(reads, rate(now.rates.reads));
      setText(writes, rate(now.rates.writes));
      setText(failed, rate(now.rates.failed));
      setAttr(failed, 'data-mark', (now.rates.failed ?? 0) >= 0.05 ? 'warn' : null);
      setText(keys, integer(now.keys));
      setText(stored, size(now.bytes));
      setAttr(stepDown, 'aria-disabled', now.leader === null ? 'true' : null);
      const open = this.#isOpen(name);
      const hadFocus = !open && table.root.contains(document.activeElement);
      setAttr(fold, 'aria-expanded', open);
      setAttr(root, 'data-open', open);
      if (open) {
        past.update(this.#state.moments, name);
      }
      const lostRow = open && table.update(now, this.#state.snapshot);
      if (hadFocus || lostRow) {
        fold.focus({ preventScroll: true });
      }
    };
    return { root, update };
  }
}
