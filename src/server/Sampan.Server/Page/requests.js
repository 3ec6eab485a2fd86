// Asks the member for the content of views, and runs the changes that the user confirms.

import { readAddress } from './address.js';
import { find, h, update } from './elements.js';
import { call, page } from './members.js';

const doneMs = 10_000;
let doneTimer;

// The wrong records that the member has skipped for the current view.
export const skipped = new Set();

// Asks a view of the member (ConsoleViews.cs).
export async function ask(view, values = {}) {
  const fields = Object.entries({ root: readAddress().query.root, ...values })
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => ({ name, value: `${value}` }));
  const answer = JSON.parse((await call('page/ask', { view, fields })).json);
  answer.skipped?.forEach(warning => skipped.add(warning));
  return answer;
}

export const change = async (view, values) => (await ask(view, values)).done;

// Returns a sentence for a request that has failed.
export function explain(error) {
  if (error.needsUser) {
    return page.user ? 'Your sign-in has expired. Sign in again.' : 'This cluster shows its data only to its users.';
  }

  return /permission denied/.test(error.message)
    ? `The user ${page.user} lacks a permission for this.`
    : error.message;
}

// Reports the result of a change, and lets the view show its effect.
export function report(sentence) {
  update(find('done'), sentence);
  clearTimeout(doneTimer);
  doneTimer = setTimeout(() => update(find('done')), doneMs);
  dispatchEvent(new Event('changed'));
}

// Says what a change will do, and asks. The function `run` gets the fields of the form, and returns a sentence. After
// an error, the dialog stays open with what the user has typed.
export function confirm({ title, text, details, fields, verb, isDangerous, run }) {
  const dialog = find('dialog');
  const error = h('p', { class: 'error', role: 'alert' });
  const submit = h('button', { class: isDangerous ? 'danger' : 'primary' }, verb);
  let isBusy = false;
  const onsubmit = async event => {
    event.preventDefault();
    if (isBusy) {
      return;
    }

    isBusy = true;
    submit.ariaDisabled = 'true';
    try {
      const sentence = await run(Object.fromEntries(new FormData(event.target)));
      dialog.close();
      report(sentence);
    } catch (failure) {
      update(error, explain(failure));
      dispatchEvent(new CustomEvent('refused', { detail: failure }));
    }

    isBusy = false;
    submit.ariaDisabled = null;
  };
  const cancel = h('button', { type: 'button', onclick: () => dialog.close(), autofocus: isDangerous && !fields },
    'Cancel');
  dialog.replaceChildren(h('form', { onsubmit },
    h('h2', { id: 'dialog-title' }, title), h('p', {}, text), details, fields, error,
    h('div', { class: 'buttons' }, submit, cancel)));
  dialog.showModal();
}

// Runs a function that prepares a dialog, and shows its error in one.
export const attempt = action => async () => {
  try {
    await action();
  } catch (failure) {
    const dialog = find('dialog');
    dialog.replaceChildren(
      h('h2', { id: 'dialog-title' }, 'That is not possible'), h('p', { class: 'error' }, explain(failure)),
      h('button', { type: 'button', onclick: () => dialog.close() }, 'Close'));
    dialog.showModal();
  }
};
