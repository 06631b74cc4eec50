// The balancers: whether each runs, its addresses, and its Sentinel master names.

import { byId, h, icon, reconcile, setAddress, setAttr, setIcon, setText, show } from './dom.js';
import { list } from './format.js';

const LEVEL = { up: 'ok', stopped: 'warn' };

function card({ name }) {
  const mark = icon('ok');
  const version = h('span', { class: 'note' });
  const state = h('span');
  const addresses = h('p', { class: 'note' });
  const root = h(
    'li',
    { class: 'site', 'data-testid': 'balancer', 'data-balancer': name },
    h('p', { class: 'site-head' }, h('strong', { text: name }), ' ', version),
    h('p', { class: 'site-loss' }, mark, state),
    addresses,
  );

  function update(now) {
    const level = LEVEL[now.state] ?? 'bad';
    const ports = Object.entries({ HTTP: now.http, Redis: now.redis, Sentinel: now.redisSentinel });
    setAttr(root, 'data-level', level);
    setIcon(mark, level);
    setText(version, now.version);
    setText(state, now.masters.length === 0 ? now.state : `${now.state}, master of ${list(now.masters)}`);
    setAddress(addresses, ports.filter(([, address]) => address !== '').map((port) => port.join(' ')).join(', '));
  }

  return { root, update };
}

export function drawBalancers({ balancers }) {
  show(byId('balancers'), balancers.length > 0);
  reconcile(byId('balancer-list'), balancers, ({ name }) => name, card);
}
