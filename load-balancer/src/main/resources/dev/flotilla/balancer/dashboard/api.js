// The reference of the HTTP API, from the manual's page of routes: an index, and one section at a time.

import { byId, h, setAttr, show } from './dom.js';
import { describe, send } from './http.js';
import { blocks, slug } from './markdown.js';

/** The first that matches a section's title is its chapter. */
const CHAPTERS = [
  ['Keys', / \/(request|v1\/kv|v1\/exchange|api\/write)/],
  ['Access', / \/api\/(access|log-in)/],
  ['Dashboard', / \/($|ui\/|api\/(keyspace|elements|events))/],
  ['Cluster', / \//],
  ['Parameters and types', /./],
];

const ORDER = ['Keys', 'Cluster', 'Access', 'Dashboard', 'Parameters and types'];

const link = (label, anchor) => h('a', { href: `#${anchor}`, text: label });

/** The title, with its method as a badge. */
function titled(title) {
  const [, method, path] = /^([A-Z]+) (\/.*)/.exec(title) ?? [];
  return method === undefined ? [title] : [h('span', { class: 'method', 'data-method': method, text: method }), ' ', h('code', { text: path })];
}

function section(part) {
  const [heading, ...lines] = part.split('\n');
  const title = heading.replaceAll('`', '');
  const id = slug(title);
  const root = h('section', {}, h('h2', { id, tabindex: -1 }, ...titled(title)), ...blocks(lines, link));
  const summary = root.querySelector('p')?.textContent.split('. ')[0] ?? '';
  const entry = h('a', { href: `#${id}`, title: summary }, ...titled(title));
  const [chapter] = CHAPTERS.find(([, pattern]) => pattern.test(title));
  return { id, root, entry, chapter, words: `${title} ${summary}`.toLowerCase() };
}

/** The index takes the place of the introduction's table of routes. */
function introduction(part) {
  const lines = part.split('\n').slice(1).filter((line) => !line.startsWith('|'));
  const download = h('p', {}, h('a', { class: 'button', href: '/openapi.yaml', text: 'Download the OpenAPI description' }));
  return h('section', {}, h('h2', { text: 'The HTTP API' }), ...blocks(lines, link), download);
}

export class ApiView {
  #introduction = null;
  #sections = [];
  #chapters = [];
  #loading = null;

  constructor() {
    byId('api-filter').addEventListener('input', () => this.#filter());
  }

  /** Shows the section that the address names. */
  async show() {
    try {
      await (this.#loading ??= this.#load());
    } catch (failure) {
      this.#loading = null;
      byId('reference').replaceChildren(h('p', { text: describe(failure) }));
      return;
    }
    const chosen = this.#sections.find(({ id }) => `#${id}` === location.hash);
    for (const each of this.#sections) {
      show(each.root, each === chosen);
      setAttr(each.entry, 'aria-current', each === chosen ? 'true' : null);
    }
    show(this.#introduction, chosen === undefined);
    setAttr(byId('api'), 'data-chosen', chosen === undefined ? null : '');
    chosen?.entry.scrollIntoView({ block: 'nearest' });
    chosen?.root.firstElementChild.focus({ preventScroll: true });
    window.scrollTo(0, 0);
  }

  async #load() {
    const [first, ...parts] = new TextDecoder().decode((await send('GET', '/ui/routes.md')).body).split('\n## ');
    this.#introduction = introduction(first);
    this.#sections = parts.map(section);
    this.#chapters = ORDER.map((name) => {
      const entries = this.#sections.filter(({ chapter }) => chapter === name).map(({ entry }) => entry);
      return h('div', {}, h('p', { class: 'nav-title', text: name }), ...entries);
    });
    byId('reference').replaceChildren(this.#introduction, ...this.#sections.map(({ root }) => root));
    byId('api-index').replaceChildren(...this.#chapters, h('p', { id: 'api-none', class: 'note', text: 'No route matches.' }));
    this.#filter();
  }

  #filter() {
    const wanted = byId('api-filter').value.toLowerCase().split(/\s+/);
    this.#sections.forEach(({ entry, words }) => show(entry, wanted.every((word) => words.includes(word))));
    this.#chapters.forEach((chapter) => show(chapter, chapter.querySelector('a:not([hidden])') !== null));
    if (this.#chapters.length > 0) {
      show(byId('api-none'), this.#chapters.every((chapter) => chapter.hidden));
    }
  }
}
