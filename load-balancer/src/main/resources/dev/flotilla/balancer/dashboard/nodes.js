// The table of nodes with their health, and its summary on the overview.

import { byId, h, icon, reconcile, setAddress, setAttr, setIcon, setText, show } from './dom.js';
import { integer, list, micros, NONE, percent, size } from './format.js';
import { bySite, siteName } from './sites.js';

/** Worst first. Any other state counts as a warning. */
const LEVEL = { dead: 'bad', suspect: 'bad', degraded: 'warn', healthy: 'ok' };
const LEVELS = ['bad', 'warn', 'ok'];

/** More rows would make the page slow. The worst nodes come first, so they are always shown. */
const MAX_ROWS = 100;

const COLUMNS = [
  ['Node', 'node'],
  ['Zone', 'part'],
  ['State', 'part'],
  ['Score', 'number'],
  ['Replicas', 'part'],
  ['Leads', 'number'],
  ['Delay', 'number'],
  ['Background', 'number'],
  ['CPU', 'number'],
  ['Memory', 'number'],
  ['Disk free', 'number'],
  ['Reason', 'problem'],
];

export function nodeLevel(node) {
  return LEVEL[node.health] ?? 'warn';
}

/** The worst first, and among equals those for which an operator has ordered something. Pure. */
export function worstFirst(nodes) {
  const rank = (node) => 2 * LEVELS.indexOf(nodeLevel(node)) + (node.orders.length > 0 ? 0 : 1);
  return nodes.toSorted((a, b) => rank(a) - rank(b));
}

/** The findings and a group's members call a silent node down, so its health has the same word. */
function healthWord({ health, answers }) {
  return health === 'suspect' || (health === 'troubled' && !answers) ? 'down' : health;
}

/** The node's health, and what an operator has ordered for it. Pure. */
export function stateWords(node) {
  return [healthWord(node), ...node.orders].join(', ');
}

/** As in "7 healthy, 1 down, 1 paused". Pure. */
export function nodesSummary(nodes) {
  const counts = new Map();
  for (const word of [...nodes.map(healthWord), ...nodes.flatMap((node) => node.orders)]) {
    counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  return [...counts].map(([word, number]) => `${number} ${word}`).join(', ');
}

/** The share of the time for background work, with its debt if it has any. Pure. */
export function backgroundWords({ backgroundShare, backgroundDebt }) {
  return backgroundDebt >= 0.01 ? `${percent(backgroundShare)}, debt ${percent(backgroundDebt)}` : percent(backgroundShare);
}

function row({ name }) {
  const mark = icon('ok');
  const words = h('span');
  const address = h('span', { class: 'node-address' });
  const [, zone, state, score, replicas, leads, delay, background, cpu, memory, disk, reason] = COLUMNS.map(([label, kind]) =>
    h('td', { role: 'cell', class: kind, 'data-label': label }),
  );
  state.append(h('span', { class: 'role' }, mark, words));
  const head = h('th', { scope: 'row', role: 'rowheader', class: 'node' }, h('span', { class: 'node-name', text: name }), address);
  const root = h('tr', { role: 'row', 'data-testid': 'node-row', 'data-node': name }, head, zone, state, score, replicas, leads, delay, background, cpu, memory, disk, reason);

  function update(now) {
    setAttr(root, 'data-level', nodeLevel(now));
    setAttr(root, 'data-health', now.health);
    setIcon(mark, nodeLevel(now));
    setText(words, stateWords(now));
    setAddress(address, now.address ?? '');
    setText(zone, now.zone ?? NONE);
    setAttr(zone, 'data-empty', now.zone === null ? 'yes' : null);
    // A score only compares nodes, so it says nothing about a finding.
    setText(score, now.health === 'troubled' ? NONE : integer(now.score));
    setText(replicas, now.groups.length === 0 ? 'none' : list(now.groups, 5));
    setAttr(replicas, 'title', list(now.groups, 40));
    setText(leads, now.answers ? integer(now.leaders) : NONE);
    setText(delay, micros(now.clientDelayMicros));
    setAttr(delay, 'title', "The p99 of the time for which clients' requests wait in the node");
    setText(background, backgroundWords(now));
    setAttr(background, 'title', 'The share of the time that background work may use');
    setText(cpu, percent(now.cpuCores));
    setText(memory, size(now.residentBytes));
    setText(disk, now.answers ? size(now.diskFreeBytes) : NONE);
    setText(reason, now.reason ?? '');
    setAttr(reason, 'data-empty', now.reason === null ? 'yes' : null);
  }

  return { root, update };
}

function siteRow({ heading }) {
  const title = h('th', { scope: 'colgroup', role: 'rowheader', colspan: COLUMNS.length, text: heading });
  return { root: h('tr', { role: 'row', class: 'site-row', 'data-testid': 'site-row' }, title), update() {} };
}

/** The nodes, with a heading before those of each site. Pure. */
function withHeadings(nodes, sites) {
  return bySite(nodes, sites).flatMap((part) => (part.site === null ? part.nodes : [{ heading: siteName(part.site) }, ...part.nodes]));
}

export class NodesView {
  constructor() {
    byId('node-titles').append(...COLUMNS.map(([text, kind]) => h('th', { scope: 'col', role: 'columnheader', class: kind, text })));
  }

  update({ nodes, sites }) {
    const sorted = worstFirst(nodes);
    reconcile(
      byId('node-rows'),
      withHeadings(sorted.slice(0, MAX_ROWS), sites),
      (item) => item.name ?? `site ${item.heading}`,
      (item) => (item.heading === undefined ? row(item) : siteRow(item)),
    );
    show(byId('node-table'), nodes.length > 0);
    const hidden = nodes.length > MAX_ROWS ? `The first ${MAX_ROWS} of ${nodes.length}; flotilla nodes lists all.` : '';
    setText(byId('nodes-note'), nodes.length === 0 ? 'Unknown until the metadata group responds.' : hidden);
    const summary = byId('nodes-summary');
    setText(summary, nodes.length === 0 ? NONE : nodesSummary(nodes));
    setAttr(summary, 'data-mark', sorted.length === 0 || nodeLevel(sorted[0]) === 'ok' ? null : nodeLevel(sorted[0]));
  }
}
