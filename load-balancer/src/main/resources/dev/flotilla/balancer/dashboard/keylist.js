// The list of the key browser: the keys and folders below a prefix that the user may read.

import { afterPrefix, compare, keyLabel, textOf, utf8 } from './bytes.js';
import { RedisOffer } from './databases.js';
import { byId, h, icon, setAttr, setText } from './dom.js';
import { typeName } from './elements.js';
import { BATCH, foldedPage, folderOf, within } from './folding.js';
import { count, seconds, size } from './format.js';
import { list } from './kv.js';
import { Pager } from './pager.js';
import { address, currentPage, go } from './router.js';
import { session } from './session.js';
import { countSizes } from './sums.js';

/** A folder of one key is shown as that key. */
const isFolder = (row) => row.folder !== null && (row.count > 1 || row.more);

/** Pure. */
function summary({ rows, next }, number, prefix) {
  if (rows.length === 0 && next === null && number === 1) {
    return prefix.length === 0 ? 'There are no keys yet.' : 'No key begins with this prefix.';
  }
  const folders = rows.filter(isFolder).length;
  const parts = [folders > 0 ? count(folders, 'prefix', 'prefixes') : null, rows.length > folders || folders === 0 ? count(rows.length - folders, 'key') : null];
  const found = parts.filter((part) => part !== null).join(' and ');
  return number === 1 && next === null ? found : `Page ${number} has ${found}`;
}

const folderNote = (keys, bytes) => `${count(keys, 'key')} · ${size(bytes)}`;

/** Links to a page for each folder on the way to a prefix. */
export function pathLinks(page, prefix) {
  const seesAll = session.readable.some(({ start, end }) => start.length === 0 && end === null);
  const links = [h('a', { href: address(page), text: seesAll ? 'All keys' : 'Your keys' })];
  for (let from = 0; from < prefix.length; ) {
    const part = folderOf(prefix, from) ?? prefix;
    links.push(icon('chevron'), h('a', { href: address(page, { prefix: part }) }, h('bdi', { class: 'key-name', text: keyLabel(part.subarray(from)) })));
    from = part.length;
  }
  links.at(-1).setAttribute('aria-current', 'location');
  return links;
}

export class KeyList {
  #input = byId('prefix-input');
  #items = byId('key-list');
  #pager = new Pager('list');
  #redis = new RedisOffer(byId('list-redis'), (prefix) => go(address('keys', { prefix })));
  #prefix = null;
  #selected = null;
  #links = [];
  #folders = [];
  #counting = null;

  constructor() {
    byId('list-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#prefix = null;
      go(address('keys', { prefix: utf8(this.#input.value) }));
    });
  }

  /**
   * @param key the one to mark; empty = none
   * @param afresh whether to read again although the prefix is the same
   */
  show(prefix, key, afresh) {
    this.select(key);
    if (!afresh && this.#prefix !== null && compare(prefix, this.#prefix) === 0) {
      return;
    }
    this.#prefix = prefix;
    this.#input.value = textOf(prefix) ?? '';
    const hadFocus = [this.#items, byId('key-path')].some((part) => part.contains(document.activeElement));
    byId('key-path').replaceChildren(...pathLinks('keys', prefix));
    if (hadFocus) {
      byId('key-path').lastElementChild.focus({ preventScroll: true });
    }
    const ranges = within(session.readable, prefix);
    this.#pager.open({
      read: (position) => {
        this.leave();
        this.#redis.clear();
        return foldedPage(list, ranges, prefix, position);
      },
      clear: () => this.#items.replaceChildren(),
      draw: (page, number) => {
        this.#links = [];
        this.#folders = [];
        this.#items.replaceChildren(...page.rows.map((row) => this.#item(row, prefix)));
        this.#items.scrollTop = 0;
        if (currentPage() === 'keys') {
          this.#countLarge(prefix);
        }
        if (page.rows.length === 0 && number === 1) {
          this.#redis.showForPrefix(prefix);
        }
        this.#mark();
        return ranges.length > 0 ? summary(page, number, prefix) : `You may read no keys${prefix.length > 0 ? ' with this prefix' : ''}.`;
      },
    });
  }

  select(key) {
    this.#selected = key;
    this.#mark();
  }

  reload() {
    this.#pager.reload();
  }

  /** Ends the count of large folders, and with it the nodes' work. */
  leave() {
    this.#counting?.abort();
  }

  /** A list skips most of a large folder, so the nodes count those. If they fail, its note stays a lower bound. */
  async #countLarge(prefix) {
    const large = this.#folders.filter(({ row }) => row.more);
    if (large.length === 0) {
      return;
    }
    this.#counting = new AbortController();
    const range = { start: large[0].row.folder, end: afterPrefix(large.at(-1).row.folder) };
    const sums = await countSizes({ prefix, ...range, limit: 1000, largest: 0 }, this.#counting.signal).catch(() => null);
    for (const { row, note } of large) {
      const sum = sums?.folders.find(({ name }) => compare(name, row.folder) === 0);
      if (sum !== undefined) {
        setText(note, folderNote(sum.keys, sum.bytes));
      }
    }
  }

  #mark() {
    this.#links.forEach(({ link, key }) => setAttr(link, 'aria-current', compare(key, this.#selected) === 0 ? 'true' : null));
  }

  #item(row, prefix) {
    const name = (bytes) => h('bdi', { class: 'key-name', text: keyLabel(bytes.length > prefix.length ? bytes.subarray(prefix.length) : bytes) });
    if (isFolder(row)) {
      const note = h('span', { class: 'note', text: row.more ? `${Math.min(row.count, BATCH)}+ keys` : folderNote(row.count, row.bytes) });
      this.#folders.push({ row, note });
      const props = { class: 'key-row', 'data-testid': 'folder-row', href: address('keys', { prefix: row.folder }) };
      return h('li', {}, h('a', props, icon('folder'), name(row.folder), note));
    }
    const { key, type, size: valueBytes, bytes, expiresAt } = row.first;
    const about = [size(type === null ? valueBytes : bytes), expiresAt === null ? null : `expires in ${seconds((expiresAt - Date.now()) / 1000)}`];
    const link = h(
      'a',
      { class: 'key-row', 'data-testid': 'key-row', href: address('keys', { prefix, key }) },
      icon('key'),
      name(key),
      h('span', { class: 'note', text: about.filter((part) => part !== null).reverse().join(' · ') }),
      h('span', { class: 'tag', 'data-type': type, text: typeName(type ?? 'string') }),
    );
    this.#links.push({ link, key });
    return h('li', {}, link);
  }
}
