// The page of sizes: what the folders below a prefix hold, and the largest keys.

import { keyLabel, textOf, utf8 } from './bytes.js';
import { byId, h, setAttr, setText, show } from './dom.js';
import { typeName } from './elements.js';
import { count, integer, NONE, percent, size } from './format.js';
import { growthOfOthers, growthSummary, growthUnder, signedSize } from './growth.js';
import { describe } from './http.js';
import { pathLinks } from './keylist.js';
import { drawTable } from './pager.js';
import { address, go, parameter } from './router.js';
import { countSizes } from './sums.js';
import { tiles } from './treemap.js';

const FOLDERS = 30;
const LARGEST_KEYS = 20;
const COLOURS = 5;
/** A smaller share would be a tile that nobody can see. */
const MIN_TILE_SHARE = 0.0005;
/** A level does not branch if one prefix has this share of its bytes. The margin allows for a few stray keys. */
const DOMINANT_SHARE = 0.99;
/** Each skipped level costs one more scan of the keys. */
const MAX_SKIPPED_LEVELS = 4;
/** The pause before the second scan, which measures the growth. */
const GROWTH_PAUSE_MILLIS = 5_000;

const depthOfAddress = () => Number(/^[23]$/.exec(textOf(parameter('depth')))?.[0] ?? 1);
const addressOf = (prefix, depth) => address('sizes', { prefix, depth: depth === 1 ? null : utf8(String(depth)) });

/** The folders, and what lies outside them. Pure. */
function rowsOf(sums, prefix) {
  const { folders, otherFolders, direct } = sums;
  return [
    ...folders.map((folder, i) => ({
      ...folder,
      label: keyLabel(folder.name.subarray(prefix.length)),
      href: addressOf(folder.name, 1),
      colour: (i % COLOURS) + 1,
      growth: (later) => growthUnder(sums, later, folder.name),
    })),
    { ...otherFolders, label: 'Other prefixes', href: null, exact: true, growth: (later) => growthOfOthers(sums, later) },
    { ...direct, label: 'Keys at this level', href: null, exact: true, growth: (later) => later.direct.bytes - direct.bytes },
  ].filter((row) => row.keys > 0);
}

/** Pure. */
function summary({ keys, bytes, keysWithTtl, restricted, folders }, prefix) {
  const whose = restricted ? ' Only the keys that you may read are counted.' : '';
  if (keys === 0) {
    return prefix.length === 0 ? `There are no keys yet.${whose}` : `No key begins with this prefix. The keys of Redis's database 0 begin with redis/0/.${whose}`;
  }
  const bounds = folders.every((folder) => folder.exact) ? '' : ' There are too many prefixes to count each. A + means at least; open that prefix for its exact total.';
  return `${size(bytes)} in ${count(keys, 'key')}, ${keysWithTtl === 0 ? 'none' : integer(keysWithTtl)} of them with a time to live.${whose}${bounds}`;
}

const named = (row) => (row.href === null ? h('span', { class: 'muted', text: row.label }) : h('a', { href: row.href }, h('bdi', { class: 'key-name', text: row.label })));
const atLeast = (row, text) => (row.exact ? text : `${text}+`);

function share(part, colour) {
  const bar = h('span', { 'data-colour': colour });
  bar.style.width = `${100 * part}%`;
  return h('span', { class: 'size-share' }, h('span', { class: 'size-bar' }, bar), percent(part));
}

/** The table has the same links, so the keyboard skips the tiles. */
function drawMap(rows, totalBytes) {
  const map = byId('sizes-map');
  const visible = rows.filter((row) => row.bytes >= MIN_TILE_SHARE * totalBytes).sort((one, other) => other.bytes - one.bytes);
  const { clientWidth: width, clientHeight: height } = map;
  const places = tiles(visible.map((row) => row.bytes), width, height);
  map.replaceChildren(
    ...visible.map((row, i) => {
      const about = `${atLeast(row, size(row.bytes))} · ${percent(row.bytes / totalBytes)}`;
      const props = { href: row.href, tabindex: -1, title: `${row.label} ${about}`, 'data-colour': row.colour };
      const tile = h('a', props, h('bdi', { class: row.href === null ? null : 'key-name', text: row.label }), h('span', { text: about }));
      const { x, y, width: wide, height: high } = places[i];
      Object.assign(tile.style, { left: `${(100 * x) / width}%`, top: `${(100 * y) / height}%`, width: `${(100 * wide) / width}%`, height: `${(100 * high) / height}%` });
      return tile;
    }),
  );
}

function draw(sums, prefix) {
  const rows = rowsOf(sums, prefix);
  show(byId('sizes-map'), rows.length > 1);
  show(byId('sizes-tables'), rows.length > 0);
  drawMap(rows.length > 1 ? rows : [], sums.bytes);
  const folderColumns = {
    Prefix: named,
    Bytes: (row) => atLeast(row, size(row.bytes)),
    Growth: () => NONE,
    Share: (row) => share(row.bytes / sums.bytes, row.colour),
    Keys: (row) => atLeast(row, integer(row.keys)),
    'With TTL': (row) => atLeast(row, integer(row.keysWithTtl)),
  };
  drawTable(byId('sizes-folders'), folderColumns, rows);
  const keyColumns = {
    Key: (key) => named({ label: keyLabel(key.name), href: address('keys', { prefix, key: key.name }) }),
    Type: (key) => typeName(key.type),
    Bytes: (key) => size(key.bytes),
  };
  drawTable(byId('sizes-largest'), keyColumns, sums.largest);
}

/**
 * Scans the keys a second time, and fills in the column Growth. Scans put load on the nodes, so they are not repeated further.
 *
 * @param startedAt the time at which the first scan began
 */
async function measureGrowth(query, before, startedAt, signal) {
  const note = byId('sizes-growth');
  setText(note, 'Measuring growth…');
  await new Promise((resolve) => setTimeout(resolve, GROWTH_PAUSE_MILLIS));
  const elapsedMillis = window.performance.now() - startedAt;
  // The higher limit also finds the listed prefixes that others have overtaken.
  const after = await countSizes({ ...query, limit: 10 * FOLDERS, largest: 0 }, signal).catch((failure) => failure);
  if (signal.aborted) {
    return;
  }
  if (after instanceof Error) {
    setText(note, `The growth is unknown. ${describe(after)}`);
    return;
  }
  const cells = byId('sizes-folders').querySelectorAll('[data-label=Growth]');
  rowsOf(before, query.prefix).forEach((row, i) => setText(cells[i], signedSize(row.growth(after))));
  setText(note, `${growthSummary(before, after, elapsedMillis)} Press Count to measure again.`);
}

function tell(text, mark = null) {
  setText(byId('sizes-note'), text);
  setAttr(byId('sizes-note'), 'data-mark', mark);
}

function showProgress({ progress, keys, bytes }) {
  show(byId('sizes-progress'), true);
  setAttr(byId('sizes-bar'), 'value', progress);
  setText(byId('sizes-so-far'), `${size(bytes)} in ${count(keys, 'key')} so far`);
}

export class SizesView {
  #input = byId('sizes-prefix');
  #depths = [...byId('sizes-depth').children];
  #counting = null;

  constructor() {
    byId('sizes-form').addEventListener('submit', (event) => {
      event.preventDefault();
      go(addressOf(utf8(this.#input.value), depthOfAddress()));
    });
    this.#depths.forEach((button, i) => button.addEventListener('click', () => go(addressOf(parameter('prefix'), i + 1))));
  }

  /** Ends the count that is under way, and with it the nodes' work. */
  leave() {
    this.#counting?.abort();
  }

  /**
   * Counts the keys under the prefix in the address.
   *
   * @param isOpening whether the user comes from another page; an address without parameters then leads to the first level that branches
   */
  enter(isOpening) {
    return this.#count(isOpening && location.search === '' ? MAX_SKIPPED_LEVELS : 0);
  }

  async #count(skippableLevels) {
    this.leave();
    this.#counting = new AbortController();
    const { signal } = this.#counting;
    const prefix = parameter('prefix');
    const depth = depthOfAddress();
    const hadFocus = ['sizes-path', 'sizes-tables', 'sizes-map'].some((id) => byId(id).contains(document.activeElement));
    this.#input.value = textOf(prefix) ?? '';
    this.#depths.forEach((button, i) => setAttr(button, 'aria-pressed', i + 1 === depth));
    byId('sizes-path').replaceChildren(...pathLinks('sizes', prefix));
    setAttr(byId('sizes-browse'), 'href', address('keys', { prefix }));
    if (hadFocus) {
      byId('sizes-path').lastElementChild.focus({ preventScroll: true });
    }
    ['sizes-map', 'sizes-tables', 'sizes-progress'].forEach((id) => show(byId(id), false));
    tell('Reading…');
    setText(byId('sizes-growth'), '');

    const query = { prefix, depth, limit: FOLDERS, largest: LARGEST_KEYS };
    const startedAt = window.performance.now();
    const sums = await countSizes(query, signal, showProgress).catch((failure) => failure);
    if (signal.aborted) {
      return;
    }
    show(byId('sizes-progress'), false);
    if (sums instanceof Error) {
      tell(describe(sums), 'bad');
      return;
    }
    const dominant = sums.folders.find((folder) => folder.keys > 1 && folder.bytes >= DOMINANT_SHARE * sums.bytes);
    if (skippableLevels > 0 && dominant !== undefined) {
      history.replaceState(null, '', addressOf(dominant.name, 1));
      await this.#count(skippableLevels - 1);
      return;
    }
    draw(sums, prefix);
    tell(summary(sums, prefix));
    if (sums.keys > 0) {
      await measureGrowth(query, sums, startedAt, signal);
    }
  }
}
