// The page of load: the busiest keys, commands, scripts and users, as bars.

import { keyLabel, utf8 } from './bytes.js';
import { byId, h, icon, reconcile, setAttr, setText, show } from './dom.js';
import { count, list, micros, percent, rate, size } from './format.js';
import { keyName, Poll } from './polling.js';

const ROWS = 8;

/** What a list is ranked by, and how that is written. Time is a share of that of all operations. */
const CALLS = { of: (rates) => rates.calls, text: (rates) => `${rate(rates.calls)}/s` };
const BYTES = { of: (rates) => rates.bytes, text: (rates) => `${size(rates.bytes)}/s` };
const TIME = { of: (rates) => rates.millis, text: (rates, share) => percent(share) };

const LISTS = { keysByCalls: CALLS, keysByBytes: BYTES, keysByTime: TIME, commands: CALLS, scripts: TIME, users: CALLS };

/** The figures of a row that its bar does not show. Pure. */
function details({ name, rates }, measure) {
  const errors = rates.failed + rates.rejected;
  return [
    name.group,
    measure === CALLS ? null : `${rate(rates.calls)} calls/s`,
    measure === BYTES && rates.calls > 0 ? `${size(Math.round(rates.bytes / rates.calls))} each` : `${micros(rates.meanMicros)} each`,
    errors > 0 ? `${rate(errors)} errors/s` : null,
  ].filter(Boolean).join(' · ');
}

/** Keys that the reader may not see have no name that tells them apart. */
function identity({ name }, place) {
  return typeof name === 'string' ? name : `${name.group} ${name.keyBase64 ?? `#${place}`}`;
}

function rowView({ name }, measure) {
  const figure = h('strong');
  const bar = h('span');
  const note = h('span', { class: 'note' });
  const label = typeof name === 'string' ? h('bdi', { class: 'key-name', text: keyLabel(utf8(name)) }) : keyName(name);
  const root = h('li', {}, h('span', { class: 'rank-name', title: label.textContent }, label), figure, h('span', { class: 'rank-bar' }, bar), note);
  const update = (row) => {
    setText(figure, measure.text(row.rates, row.share));
    setText(note, details(row, measure));
    setAttr(note, 'data-mark', row.rates.failed > 0 ? 'warn' : null);
    bar.style.width = `${100 * row.share}%`;
  };
  return { root, update };
}

/** A full bar is all the load of the cluster, so an even load has only short ones. */
function drawList(id, rows, measure, total) {
  const shares = rows.map((row, place) => ({ ...row, id: identity(row, place), share: Math.min(1, measure.of(row.rates) / measure.of(total)) }));
  reconcile(byId(`load-${id}`), shares, (row) => row.id, (row) => rowView(row, measure));
  show(byId(`load-${id}-none`), rows.length === 0);
}

function figure(id, value, note) {
  setText(byId(`load-${id}`), value);
  setText(byId(`load-${id}-note`), note);
}

function drawFigures({ total, protocols, directPerSecond, sources }) {
  figure('rate', rate(total.calls), protocols.map(({ name, rates }) => `${name} ${rate(rates.calls)}`).join(', '));
  figure('bytes', size(total.bytes), `${rate(total.writes)} writes per second`);
  figure('failed', rate(total.failed), `${rate(total.rejected)} rejected`);
  figure('direct', rate(directPerSecond), 'Their keys are not known');
  figure('balancers', String(sources.balancers.length), sources.missing.length > 0 ? `${count(sources.missing.length, 'more is', 'more are')} missing` : list(sources.balancers, 2));
}

function draw(report) {
  drawFigures(report);
  show(byId('load-stands-out'), report.findings.length > 0);
  byId('load-findings').replaceChildren(...report.findings.map((text) => h('li', {}, icon('warn'), h('span', { text }))));
  Object.entries(LISTS).forEach(([id, measure]) => drawList(id, report[id], measure, report.total));
}

export const loadPage = () => new Poll('load', `/api/top?limit=${ROWS}`, draw);
