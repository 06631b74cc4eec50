// The limits of the balancer that serves this page and the nodes' memory accounts, each with a bar of its use.

import { byId, h, icon, reconcile, setAttr, setText, show } from './dom.js';
import { integer, size } from './format.js';

const MEMORY = 'memory_';

const TITLES = {
  queue: 'Milliseconds of waiting for a turn',
  waiting: 'Watches and waiting calls',
  http_connections: 'HTTP connections',
  redis_connections: 'Redis connections',
};

function row({ limit }) {
  const isMemory = limit.startsWith(MEMORY);
  const amount = isMemory ? size : integer;
  const title = isMemory ? limit.slice(MEMORY.length) : (TITLES[limit] ?? limit);
  const warning = h('span', { class: 'limit-warning' }, icon('warn'), ' nearly full');
  const figure = h('strong');
  const bar = h('progress', { max: '1', 'aria-label': `Use of ${title}` });
  const note = h('span', { class: 'note' });
  const root = h('li', { 'data-limit': limit }, h('span', {}, title, ' ', warning), figure, bar, note);

  function update({ used, max, node, caller, callerUsed, callerMax, nearlyFull }) {
    show(warning, nearlyFull);
    setAttr(root, 'data-warn', nearlyFull ? 'yes' : null);
    setText(figure, `${amount(used)} of ${amount(max)}`);
    setAttr(bar, 'value', Math.min(1, used / max).toFixed(3));
    const share = limit === 'queue' ? 'has the most waiting' : `holds ${amount(callerUsed)} of ${amount(callerMax)}`;
    setText(note, caller === null ? (node ?? '') : `${caller} ${share}`);
  }

  return { root, update };
}

function listOf({ limit, cache }) {
  return cache ? 'caches' : limit.startsWith(MEMORY) ? 'memory' : 'counts';
}

export function drawLimits({ limits: { balancer, uses }, nodeMemory }) {
  show(byId('node-memory'), nodeMemory.length > 0);
  reconcile(byId('node-accounts'), nodeMemory, ({ limit }) => limit, row);
  show(byId('limits'), uses.length > 0);
  setText(byId('limits-title'), `Limits of ${balancer}`);
  for (const id of ['memory', 'caches', 'counts']) {
    reconcile(byId(`limits-${id}`), uses.filter((use) => listOf(use) === id), ({ limit }) => limit, row);
  }
}
