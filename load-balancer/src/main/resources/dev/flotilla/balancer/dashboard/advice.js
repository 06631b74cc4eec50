// Shows the balancer's findings and their remedies, with commands to copy.

import { toast } from './dialogs.js';
import { byId, h, icon, reconcile, setText, show } from './dom.js';
import { clock, seconds } from './format.js';
import { openRunbook } from './runbook.js';

async function copy(code) {
  getSelection().selectAllChildren(code);
  // The clipboard API is available only over HTTPS or on localhost.
  if (navigator.clipboard !== undefined) {
    await navigator.clipboard.writeText(code.textContent);
    toast('Copied.');
  }
}

/** A command with a button that copies it. */
export function command(text) {
  const code = h('code', { text });
  const press = () => copy(code).catch((error) => toast(`Not copied: ${error.message}`, 'warn'));
  const label = `Copy ${text}`;
  const button = h('button', { type: 'button', class: 'small', 'aria-label': label, text: 'Copy', on: { click: press } });
  return h('span', { class: 'command' }, code, button);
}

function finding(from) {
  const since = h('p', { class: 'muted' });
  const root = h(
    'li',
    { class: 'finding', 'data-testid': 'finding', 'data-severity': from.severity },
    icon(from.severity),
    h('div', {}, h('strong', { text: from.text }), since),
    h(
      'div',
      { class: 'finding-do' },
      ...from.commands.map(command),
      h('button', {
        type: 'button',
        class: 'small',
        text: `Runbook: ${from.runbook}`,
        on: { click: () => openRunbook(from.runbook) },
      }),
    ),
  );
  function update(now) {
    const age = now.since === null ? 0 : (now.at - now.since) / 1000;
    setText(since, now.since === null ? '' : `This has lasted for ${seconds(age)}, since ${clock(now.since)}.`);
  }
  return { root, update };
}

export class AdviceView {
  #panel = byId('advice');
  #list = byId('findings');

  update(snapshot) {
    show(this.#panel, snapshot.findings.length > 0);
    const lostFocus = reconcile(
      this.#list,
      snapshot.findings,
      ({ severity, text }) => severity + text,
      finding,
    );
    if (lostFocus) {
      byId('page-title').focus({ preventScroll: true });
    }
  }
}
