// The sites: whether the cluster survives the loss of each, and how far apart they are.

import { byId, h, icon, reconcile, setAttr, setIcon, setText, show } from './dom.js';
import { count, integer, list, micros } from './format.js';

export function siteName({ name }) {
  return name === '' ? 'No zone' : name;
}

/** What the loss of the site means now, as {level, text}. Pure. */
export function lossOf({ answering, stoppedByLoss, majorityOf }) {
  const stopped = list(stoppedByLoss);
  if (majorityOf.length > 0) {
    return { level: 'bad', text: `Its loss may lose writes of ${list(majorityOf)}.` };
  }
  if (answering === 0) {
    return stoppedByLoss.length === 0
      ? { level: 'warn', text: 'It is unreachable, and the cluster continues without it.' }
      : { level: 'bad', text: `It is unreachable, which stops ${stopped}.` };
  }
  return stoppedByLoss.length === 0
    ? { level: 'ok', text: 'The cluster survives its loss.' }
    : { level: 'warn', text: `Its loss would stop ${stopped}, but lose no write.` };
}

/** One sentence for all sites, as {level, text}. Pure. */
export function sitesSummary(sites) {
  const names = (which) => list(sites.filter(which).map(siteName), 3).replace(/, (?!.*,)/, ' or ');
  const losing = names((site) => site.majorityOf.length > 0);
  const stopping = names((site) => site.stoppedByLoss.length > 0);
  if (losing !== '') {
    return { level: 'bad', text: `Losing ${losing} may lose writes` };
  }
  return stopping === '' ? { level: 'ok', text: 'Survives the loss of any site' } : { level: 'warn', text: `Losing ${stopping} stops groups` };
}

/** The items of each site, in the sites' order. Those of no site come last, with the site null. Pure. */
export function bySite(nodes, sites) {
  const siteOf = new Map(sites.flatMap((site) => site.nodes.map((name) => [name, site])));
  return [...sites, null]
    .map((site) => ({ site, nodes: nodes.filter((node) => (siteOf.get(node.name) ?? null) === site) }))
    .filter((part) => part.nodes.length > 0);
}

function rankText(site, place) {
  if (!site.listed) {
    return 'not in the setting sites';
  }
  return place === 0 ? 'first choice for leaders' : `choice ${place + 1} for leaders`;
}

function trip({ to }) {
  const time = h('dd');
  return { root: h('div', {}, h('dt', { text: `Round trip to ${to}` }), time), update: (now) => setText(time, micros(now.micros)) };
}

function card(first) {
  const mark = icon('ok');
  const rank = h('span', { class: 'note' });
  const loss = h('span');
  const work = h('p', { class: 'note' });
  const trips = h('dl', { class: 'site-trips' });
  const root = h(
    'li',
    { class: 'site', 'data-testid': 'site', 'data-site': first.name },
    h('p', { class: 'site-head' }, h('strong', { text: siteName(first) }), ' ', rank),
    h('p', { class: 'site-loss' }, mark, loss),
    work,
    trips,
  );

  function update(site) {
    const { level, text } = lossOf(site);
    setAttr(root, 'data-level', level);
    setIcon(mark, level);
    setText(rank, rankText(site, site.place));
    setText(loss, text);
    setText(work, `${integer(site.answering)} of ${count(site.nodes.length, 'node')} reachable, leads ${count(site.leaders, 'group')}`);
    reconcile(trips, site.trips, ({ to }) => to, trip);
  }

  return { root, update };
}

function tripsFrom({ name }, sites, roundTrips) {
  const others = name === '' ? [] : sites.filter((other) => other.name !== name && other.name !== '');
  return others.map((other) => {
    const known = roundTrips.find(({ from, to }) => (from === name && to === other.name) || (from === other.name && to === name));
    return { to: other.name, micros: known === undefined ? null : known.millis * 1000 };
  });
}

export function drawSites({ sites, roundTrips }) {
  const summary = byId('glance-sites');
  const { level, text } = sitesSummary(sites);
  show(summary, sites.length > 0);
  setText(summary, text);
  setAttr(summary, 'title', text);
  setAttr(summary, 'data-mark', level === 'ok' ? null : level);

  show(byId('sites'), sites.length > 0);
  const cards = sites.map((site, place) => ({ ...site, place, trips: tripsFrom(site, sites, roundTrips) }));
  reconcile(byId('site-list'), cards, (site) => site.name, card);
}
