// The figures and the tiles of the overview. They have limits, so that it fits one screen.

import { ageText } from './backups.js';
import { utf8 } from './bytes.js';
import { byId, h, icon, reconcile, setAttr, setIcon, setText } from './dom.js';
import { count, integer, micros, rate, size } from './format.js';
import { matching } from './groups.js';
import { nodeLevel, stateWords, worstFirst } from './nodes.js';
import { address } from './router.js';
import { bySite } from './sites.js';
import { levelOf, totalRate } from './state.js';
import { groupWord } from './verdict.js';

/** Up to `few`, each has its details, and up to `some` the first of them. Beyond `most`, only the worst are shown. */
const NODES = { few: 9, some: 9, most: 35 };
const GROUPS = { few: 6, some: 14, most: 35 };

function figure(id, value, note) {
  setText(byId(id), value);
  setText(byId(`${id}-note`), note);
}

function drawFigures({ load, groups, nodes, backup, progress }) {
  const { rates, failed, latencyMicros: latency } = load;
  figure('figure-rate', rate(totalRate(rates) ?? 0), `${rate(rates.writes)} write, ${rate(failed)} fail`);
  setAttr(byId('figure-rate-note'), 'data-mark', failed >= 0.05 ? 'warn' : null);
  figure('figure-latency', micros(latency?.p99), latency === null ? 'No operations' : `p50 ${micros(latency.p50)}`);
  setText(byId('traffic-sources'), load.warning ?? (load.balancers > 1 ? `Of ${load.balancers} balancers` : ''));
  setAttr(byId('traffic-sources'), 'data-mark', load.warning === null ? null : 'warn');

  const users = groups.filter((group) => group.name !== 'meta');
  const sum = (field) => users.reduce((total, group) => total + (group[field] ?? 0), 0);
  const isMoving = progress !== null && progress.moves.length > 0;
  figure('figure-keys', integer(sum('keys')), isMoving ? 'Keys that are moving count twice' : `${size(sum('bytes'))} in ${count(users.length, 'group')}`);
  setText(byId('figure-nodes'), integer(nodes.length || null));

  const targets = backup?.targets ?? [];
  const late = targets.some((target) => target.late);
  const where = backup === null ? 'There is no backup yet' : targets.length > 1 ? `In the worst of ${targets.length} targets` : count(targets.length, 'target');
  figure('backup', backup === null ? 'none' : `${late ? 'late: ' : ''}${ageText(backup)}`, where);
  setAttr(byId('backup'), 'data-mark', late ? 'warn' : null);
}

/** @param look gives {level, title, details} of an item */
function drawTiles(kind, items, { few, some, most }, href, look) {
  const tiles = byId(`glance-${kind}`);
  setAttr(tiles, 'data-many', items.length > some ? '' : items.length > few ? 'some' : null);
  setText(byId(`glance-${kind}-all`), items.length > most ? `All ${integer(items.length)} ${kind}` : `All ${kind}`);
  reconcile(tiles, items.slice(0, most).map((item) => ({ name: item.name, ...look(item) })), (tile) => tile.name, ({ name, details }) => {
    const mark = icon('ok');
    const notes = details.map(() => h('span', { class: 'note' }));
    const link = h('a', { class: 'tile', 'data-testid': `${kind}-tile`, href: href(name) }, mark, h('strong', { text: name }), ...notes);
    const update = (now) => {
      setAttr(link, 'data-level', now.level);
      setAttr(link, 'title', `${name}: ${now.title}`);
      setIcon(mark, now.level);
      notes.forEach((note, i) => setText(note, now.details[i]));
    };
    return { root: h('li', {}, link), update };
  });
}

export function drawOverview(snapshot) {
  drawFigures(snapshot);
  const { nodes, sites } = snapshot;
  const inSites = bySite(nodes, sites).flatMap((part) => part.nodes);
  drawTiles('nodes', worstFirst(inSites), NODES, () => address('nodes'), (node) => {
    const isPlain = nodeLevel(node) === 'ok' && node.orders.length === 0;
    const place = sites.length > 0 ? node.zone : null;
    const work = `${place ?? count(node.groups.length, 'replica')}${node.leaders > 0 ? `, leads ${node.leaders}` : ''}`;
    return { level: nodeLevel(node), title: stateWords(node), details: [isPlain ? work : `${place === null ? '' : `${place}, `}${stateWords(node)}`] };
  });
  drawTiles('groups', matching(snapshot, '', false), GROUPS, (name) => address('groups', { group: utf8(name) }), (group) => ({
    level: levelOf(group, snapshot.findings),
    title: groupWord(group),
    details: [group.leader === null ? 'no leader' : `led by ${group.leader}`, count(group.keys, 'key')],
  }));
}
