// The page of slow operations: when they were, and where the time of each went.

import { keyLabel, utf8 } from './bytes.js';
import { byId, h, reconcile, setAttr, setText, show } from './dom.js';
import { clock, count, integer, micros, when } from './format.js';
import { keyName, Poll } from './polling.js';

/** The command shows more. */
const MAX_LISTED = 100;

/** The time axis is at least this long, so that one burst looks like one. */
const MIN_SPAN_MILLIS = 60_000;

const PARTS = {
  queued: 'Queued',
  reading: 'Reading',
  computing: 'Computing',
  lock: 'Locked key',
  leader: 'No leader',
  move: 'Moving slot',
  committing: 'Committing',
};

const partName = (part) => (Object.hasOwn(PARTS, part) ? PARTS[part] : part);
const plain = (text) => keyLabel(utf8(text));
const idOf = (entry) => `${entry.id} ${entry.balancer}`;
const swatch = (part) => h('span', { class: 'swatch', 'data-part': part });

/** Pure. */
function summary({ slowerThanMicros, maxEntries, kept }) {
  if (slowerThanMicros < 0) {
    return 'The slow log is off. flotilla slow set --slower-than 100ms turns it on.';
  }
  const limit = `${micros(slowerThanMicros)} or more`;
  return kept === 0 ? `No operation has taken ${limit}.` : `${count(kept, 'operation')} took ${limit}.${kept >= maxEntries ? ' Only the newest and the slowest are kept.' : ''}`;
}

/** Each entry's place from the left and from the bottom, from 0 to 1. Times have a logarithmic scale. Pure. */
function scatter(entries) {
  const to = entries[0].atMillis;
  const from = Math.min(entries.at(-1).atMillis, to - MIN_SPAN_MILLIS);
  const powers = entries.map((entry) => Math.log10(Math.max(1, entry.micros)));
  const low = Math.floor(Math.min(...powers));
  const high = Math.max(low + 1, Math.ceil(Math.max(...powers)));
  const dots = entries.map((entry, i) => ({ entry, x: (entry.atMillis - from) / (to - from), y: (powers[i] - low) / (high - low) }));
  return { dots, from, to, low: 10 ** low, high: 10 ** high };
}

function drawScatter(entries) {
  show(byId('slow-chart'), entries.length > 0);
  if (entries.length === 0) {
    return;
  }
  const { dots, from, to, low, high } = scatter(entries);
  Object.entries({ from: when(from, Date.now()), to: when(to, Date.now()), low: micros(low), high: micros(high) })
    .forEach(([id, text]) => setText(byId(`slow-${id}`), text));
  reconcile(byId('slow-dots'), dots, (dot) => idOf(dot.entry), ({ entry }) => {
    const root = h('span', { 'data-part': entry.cause, title: `${clock(entry.atMillis)} ${entry.command}, ${micros(entry.micros)}: ${partName(entry.cause)}` });
    return { root, update: ({ x, y }) => Object.assign(root.style, { left: `${100 * x}%`, bottom: `${100 * y}%` }) };
  });
}

function subject(entry) {
  const more = entry.keyCount - entry.keys.length;
  const words = [
    h('strong', { text: `${entry.protocol} ${entry.command}` }),
    entry.script === null ? null : h('bdi', { class: 'key-name', text: plain(entry.script) }),
    ...entry.keys.map(keyName),
    more > 0 ? h('span', { class: 'muted', text: `and ${count(more, 'more key')}` }) : null,
  ];
  return h('p', { class: 'slow-subject' }, ...words);
}

function origin({ atMillis, user, connection, connectionName, balancer }) {
  const caller = `${user === null ? '' : `${user} at `}${connection}${connectionName === null ? '' : ` (${connectionName})`}`;
  return plain(`${when(atMillis, Date.now())} · ${caller} · through ${balancer}`);
}

function entryView(entry) {
  const parts = Object.entries(entry.partMicros).filter(([, spent]) => spent >= entry.micros / 100);
  const bar = parts.map(([part, spent]) => {
    const piece = h('span', { 'data-part': part });
    piece.style.flexGrow = spent;
    return piece;
  });
  const figures = parts.map(([part, spent]) => h('span', {}, swatch(part), `${partName(part)} ${micros(spent)}`));
  const error = entry.error === null ? null : h('span', { 'data-mark': 'bad', text: ` It ended with ${plain(entry.error)}.` });
  const root = h(
    'li',
    { 'data-testid': 'slow-entry', 'data-cause': entry.cause },
    h('strong', { class: 'slow-time', text: micros(entry.micros) }),
    h('div', {}, subject(entry), h('p', {}, entry.explanation, error), h('p', { class: 'note', text: origin(entry) })),
    h('div', {}, h('div', { class: 'part-bar' }, ...bar), h('p', { class: 'note part-figures' }, ...figures)),
  );
  return { root, update: () => {} };
}

class SlowView {
  #report = null;
  /** Null shows all. */
  #cause = null;
  #slowestFirst = byId('slow-order');

  constructor() {
    this.#slowestFirst.addEventListener('change', () => this.draw(this.#report));
  }

  draw(report) {
    this.#report = report;
    this.#cause = report.causes.some(({ cause }) => cause === this.#cause) ? this.#cause : null;
    const entries = report.entries.filter((entry) => this.#cause === null || entry.cause === this.#cause);
    setText(byId('slow-summary'), summary(report));
    reconcile(byId('slow-causes'), report.causes, ({ cause }) => cause, ({ cause }) => this.#causeView(cause));
    drawScatter(entries);
    show(byId('slow-list'), entries.length > 0);
    const ordered = this.#slowestFirst.checked ? entries.toSorted((a, b) => b.micros - a.micros) : entries;
    setText(byId('slow-list-title'), this.#slowestFirst.checked ? 'The slowest first' : 'The newest first');
    reconcile(byId('slow-entries'), ordered.slice(0, MAX_LISTED), idOf, entryView);
    setText(byId('slow-more'), entries.length > MAX_LISTED ? `flotilla slow --limit ${report.kept} lists them all.` : '');
  }

  #causeView(cause) {
    const number = h('strong');
    const choose = () => {
      this.#cause = this.#cause === cause ? null : cause;
      this.draw(this.#report);
    };
    const root = h('button', { type: 'button', class: 'small', on: { click: choose } }, swatch(cause), partName(cause), number);
    const update = ({ entries }) => {
      setText(number, integer(entries));
      setAttr(root, 'aria-pressed', this.#cause === cause);
    };
    return { root, update };
  }
}

export function slowPage() {
  const view = new SlowView();
  return new Poll('slow', '/api/slow', (report) => view.draw(report));
}
