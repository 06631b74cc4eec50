// Shows runbook sections in a dialog.

import { byId, h, setText } from './dom.js';
import { blocks, slug } from './markdown.js';

let text = null;

/** The title and the lines of a section, or null. Pure. */
export function section(markdown, name) {
  const part = `\n${markdown}`.split('\n## ').find((each) => slug(each.split('\n', 1)[0]) === slug(name));
  if (part === undefined) {
    return null;
  }
  const [title, ...lines] = part.split('\n');
  return { title, lines: lines.filter((line) => line !== '---') };
}

function link(label, anchor) {
  return h('button', { type: 'button', class: 'link', text: label, on: { click: () => openRunbook(anchor) } });
}

/** Opens a section in the dialog. */
export async function openRunbook(name) {
  const dialog = byId('runbook-dialog');
  const body = byId('runbook-text');
  setText(byId('runbook-title'), name);
  if (!dialog.open) {
    dialog.showModal();
  }
  try {
    if (text === null) {
      const answer = await fetch('/ui/runbook.md');
      if (!answer.ok) {
        throw new Error(`status ${answer.status}`);
      }
      text = await answer.text();
    }
    const found = section(text, name);
    if (found === null) {
      throw new Error('there is no such section');
    }
    setText(byId('runbook-title'), found.title);
    body.replaceChildren(...blocks(found.lines, link));
    dialog.scrollTop = 0;
  } catch (error) {
    body.replaceChildren(h('p', { text: `Cannot be read (${error.message}). See docs/operate/runbook.md.` }));
  }
}
