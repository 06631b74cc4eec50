// A group's health over up to 30 minutes as a bar: green, amber, red, or empty if unknown.

import { h, reconcile, s, setAttr, setText } from './dom.js';
import { clock } from './format.js';
import { HISTORY_SECONDS } from './state.js';

const SPAN_MILLIS = HISTORY_SECONDS * 1000;

/** Moments farther apart than this have a gap between them. */
const GAP_MILLIS = 15_000;

/**
 * Merges a group's samples into intervals of equal health. Pure.
 *
 * @param moments [{at, lost: Set, endangered: Set}], ascending
 * @returns [{from, to, level: ok|warn|bad}]
 */
export function stretches(moments, name) {
  const found = [];
  moments.forEach(({ at, lost, endangered }, i) => {
    const level = lost.has(name) ? 'bad' : endangered.has(name) ? 'warn' : 'ok';
    const next = moments[i + 1]?.at ?? at;
    const to = next - at > GAP_MILLIS ? at : next;
    const last = found[found.length - 1];
    if (last !== undefined && last.level === level && last.to === at) {
      last.to = to;
    } else {
      found.push({ from: at, to, level });
    }
  });
  return found;
}

/** A strip `{root, update(moments, name)}`. */
export function strip() {
  const bars = s('g');
  const word = h('span', { class: 'visually-hidden' });
  const start = h('span', { class: 'muted' });
  const root = h(
    'div',
    { class: 'strip', title: 'Green: healthy. Amber: with a warning. Red: it took no writes.' },
    start,
    s('svg', { viewBox: '0 0 1000 10', preserveAspectRatio: 'none', 'aria-hidden': 'true' }, bars),
    h('span', { class: 'muted', text: 'now' }),
    word,
  );
  function update(moments, name) {
    const end = moments[moments.length - 1]?.at ?? 0;
    const span = Math.min(SPAN_MILLIS, Math.max(1, end - (moments[0]?.at ?? 0)));
    setText(start, `Health since ${clock(end - span)}`);
    const x = (at) => Math.max(0, 1000 - ((end - at) / span) * 1000);
    const found = stretches(moments, name).filter(({ to }) => end - to <= SPAN_MILLIS);
    reconcile(
      bars,
      found.map(({ from, to, level }) => ({ from, level, left: x(from), right: x(to) })),
      ({ from }) => from,
      () => {
        const bar = s('rect', { y: 0, height: 10 });
        return {
          root: bar,
          update: ({ left, right, level }) => {
            setAttr(bar, 'class', `strip-${level}`);
            setAttr(bar, 'x', left.toFixed(1));
            // A minimum width keeps short outages visible.
            setAttr(bar, 'width', Math.max(level === 'ok' ? 0 : 3, right - left).toFixed(1));
          },
        };
      },
    );
    const bad = found.filter(({ level }) => level === 'bad');
    setText(word, bad.length === 0 ? '' : `Took no writes from ${clock(bad[0].from)}`);
  }
  return { root, update };
}
