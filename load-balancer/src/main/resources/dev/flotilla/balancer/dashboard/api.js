// Shows docs/reference/routes.md, the reference of the HTTP API.

/* global document, location, TextDecoder */

import { byId, h } from './dom.js';
import { describe, send } from './http.js';
import { blocks, slug } from './markdown.js';

const link = (label, anchor) => h('a', { href: `#${anchor}`, text: label });

try {
  const text = new TextDecoder().decode((await send('GET', '/ui/routes.md')).body);
  const parts = text.split('\n## ').flatMap((part, index) => {
    const [title, ...lines] = part.split('\n');
    const heading = h('h2', { id: slug(title), text: title.replaceAll('`', '') });
    return [...(index === 0 ? [] : [heading]), ...blocks(lines, link)];
  });
  byId('reference').replaceChildren(...parts);
  document.getElementById(location.hash.slice(1))?.scrollIntoView();
} catch (failure) {
  byId('reference').replaceChildren(h('p', { text: describe(failure) }));
}
