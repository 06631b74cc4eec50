// Each group's share of the slots as a bar. During a change: the wanted shares, and the progress.

import { byId, h, reconcile, setAttr, setText, show } from './dom.js';
import { count, integer, list, micros, percent, seconds, size } from './format.js';

const SLOTS = 16_384;
const COLOURS = 4;

/** What moves and what waits, in a line. Pure. */
export function progressText({ slotsTotal, slotsLeft, bytesLeft, secondsLeft, longestPauseMicros, moves, steps }) {
  const parts = [];
  if (slotsLeft > 0) {
    parts.push(`${integer(slotsTotal - slotsLeft)} of ${count(slotsTotal, 'slot')} moved`);
  }
  if (slotsLeft > 0 || bytesLeft > 0) {
    parts.push(`${size(bytesLeft)}${secondsLeft > 0 ? ` and about ${seconds(secondsLeft)}` : ''} left`);
  }
  if (moves.length > 0) {
    parts.push(list(moves.map(({ source, target }) => `${source} → ${target}`), 3));
  }
  if (longestPauseMicros > 0) {
    parts.push(`longest pause ${micros(longestPauseMicros)}`);
  }
  const troubled = moves.find(({ trouble }) => trouble !== null);
  if (troubled !== undefined) {
    parts.push(`${troubled.source} → ${troubled.target}: ${troubled.trouble}`);
  }
  if (steps.length > 0) {
    parts.push(list(steps, 2));
  }
  return parts.join(' · ');
}

/** The busiest hot slot, and how many others there are. Pure. */
export function hotSlotText([{ slot, group, share, requestsPerSecond }, ...others]) {
  const more = others.length === 0 ? '' : ` More in ${list(others.map((each) => each.group))}.`;
  const load = `${Math.round(100 * share)} % of the requests to ${group}, about ${integer(requestsPerSecond)} per second`;
  return `Slot ${slot} is hot: it takes ${load}.${more} The page Load names the keys.`;
}

function trend({ slots, wantedSlots }) {
  if (wantedSlots === slots) {
    return null;
  }
  return wantedSlots > slots ? 'grows' : 'shrinks';
}

function drawBar(bar, groups, slotsOf) {
  reconcile(
    bar,
    groups.filter((group) => group.kind === 'kv' && slotsOf(group) > 0),
    (group) => group.name,
    ({ id, name }) => {
      const share = h('span', { class: 'share-percent' });
      const root = h('li', { 'data-group': name }, h('span', { text: name }), share);
      root.dataset.colour = (id % COLOURS) + 1;
      const update = (group) => {
        const slots = slotsOf(group);
        root.style.flexGrow = slots;
        setAttr(root, 'data-slots', slots);
        setAttr(root, 'data-trend', trend(group));
        setAttr(root, 'title', `${name}: ${count(slots, 'slot')}${trend(group) === null ? '' : `, ${trend(group)}`}`);
        setText(share, percent(slots / SLOTS));
      };
      return { root, update };
    },
  );
}

export class SharesView {
  update({ groups, progress, hotSlots }) {
    show(byId('hot-slot'), hotSlots.length > 0);
    setText(byId('hot-slot'), hotSlots.length > 0 ? hotSlotText(hotSlots) : '');
    drawBar(byId('shares-now'), groups, (group) => group.slots);
    show(byId('shares-wanted-row'), groups.some((group) => trend(group) !== null));
    drawBar(byId('shares-wanted'), groups, (group) => group.wantedSlots);
    show(byId('change'), progress !== null);
    if (progress !== null) {
      const { slotsTotal, slotsLeft } = progress;
      // Without slots to move there is no measure, and the bar says so by having no value.
      setAttr(byId('change-bar'), 'value', slotsLeft > 0 ? 1 - slotsLeft / slotsTotal : null);
      setText(byId('change-text'), progressText(progress));
    }
  }
}
