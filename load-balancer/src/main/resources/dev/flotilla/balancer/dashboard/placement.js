// What the planner does and waits for, each step with its reason.

import { byId, h, icon, reconcile, setAttr, setIcon, setText } from './dom.js';
import { count, seconds } from './format.js';

/** The planner has no steps of its own while slots move, and takes none without meta. */
function withoutSteps(progress, groups) {
  if (groups.some((group) => group.name === 'meta' && group.leader === null)) {
    return 'Nothing can move until the metadata group has a leader.';
  }
  return progress === null ? 'Nothing needs to move.' : 'A change is under way; its progress is shown with the groups.';
}

/** What is to be said about the plan as a whole. Pure. */
export function placementNote({ placement, progress, groups }) {
  if (placement === null) {
    return 'Unknown until the metadata group responds.';
  }
  const { paused, steps, moreSteps } = placement;
  return [
    paused ? 'The planner is paused; “flotilla placement resume” starts it again.' : null,
    steps.length === 0 ? withoutSteps(progress, groups) : null,
    moreSteps > 0 ? `“flotilla placement” lists ${count(moreSteps, 'more step')}.` : null,
  ].filter((part) => part !== null).join(' ');
}

function item() {
  const mark = icon('candidate');
  const state = h('strong', { class: 'step-state' });
  const action = h('span');
  const why = h('span', { class: 'step-why' });
  const root = h('li', { class: 'step', 'data-testid': 'step' }, mark, h('span', {}, state, action), why);

  function update(step) {
    const waits = step.state === 'waiting';
    setAttr(root, 'data-state', step.state);
    setIcon(mark, waits ? 'unknown' : 'candidate');
    setText(state, step.state === 'running' ? `running for ${seconds(step.seconds)}` : step.state);
    setText(action, step.action);
    setText(why, `Reason: ${step.reason}.${waits ? ` Blocked: ${step.waitsFor}.` : ''}`);
  }

  return { root, update };
}

export class PlacementView {
  update(snapshot) {
    const { placement } = snapshot;
    setText(byId('placement-note'), placementNote(snapshot));
    setAttr(byId('placement-note'), 'data-mark', placement?.paused ? 'warn' : null);
    reconcile(byId('steps'), placement?.steps ?? [], (step) => step.action, item);
  }
}
