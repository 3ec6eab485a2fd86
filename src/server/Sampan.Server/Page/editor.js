// Edits a configuration document, shows the difference, and publishes it.

import { addressOf } from './address.js';
import { h, update } from './elements.js';
import { badge, buttons, code, empty, field, heading, link, note, panel, table } from './parts.js';
import { ask, change, confirm, explain } from './requests.js';
import { number } from './text.js';

// The edits that are not published yet, by their addresses. Each has the release that it began from.
const drafts = new Map();

addEventListener('beforeunload', event => {
  if (drafts.size > 0) {
    event.preventDefault();
  }
});

const valueOf = (value, name) => value === null ? badge('not set') : h(name, { class: 'value' }, `${value.text}`);

export function changeTable({ rows, total }, before, after) {
  if (total === 0) {
    return empty('The values are the same.');
  }

  return [
    table([
      ['Name', one => code(one.name)],
      [before, one => valueOf(one.before, 'del')],
      [after, one => valueOf(one.after, 'ins')],
    ], rows, one => one.name),
    total > rows.length && note(`${number(total - rows.length)} further values differ.`),
  ];
}

export const rolloutFields = ({ percent = '', labels = '' } = {}) => [
  field('Percentage of the instances', 'percent', `${percent}`, { inputmode: 'numeric', placeholder: 'all' }),
  field('Only instances with these labels', 'labels', labels, { placeholder: 'version=1.5.0, zone=a' }),
  h('label', { class: 'check' }, h('input', { type: 'checkbox', name: 'allowNone' }), 'Allow a rollout to no instance'),
];

export async function showEditor(document) {
  const address = addressOf(['configuration', document]);
  const draft = drafts.get(address) ?? await ask('config/text', { document });
  const oninput = event => drafts.set(address, { ...draft, text: event.target.value });
  const onsubmit = async event => {
    event.preventDefault();
    const error = event.target.querySelector('.error');
    try {
      update(error);
      await review({ ...draft, document, text: event.target.elements.text.value }, address);
    } catch (failure) {
      update(error, explain(failure));
      dispatchEvent(new CustomEvent('refused', { detail: failure }));
    }
  };

  // The text is set as a value, because the text of an element is cleaned.
  const text = h('textarea', { name: 'text', rows: 22, spellcheck: 'false', autocapitalize: 'none', oninput });
  text.value = draft.text;
  return [
    heading(`Edit ${document}`, {
      parents: [link('Configuration', ['configuration']), link(document, ['configuration', document])],
    }),
    panel('Editor', h('form', { class: 'still editor', 'data-key': `${address} ${draft.base}`, onsubmit },
      h('label', {}, draft.base > 0 ? `Values, beginning with those of release ${draft.base}` : 'Values', text),
      note('Write JSON, as in appsettings.json. Keep each secret\'s placeholder with its item.'),
      h('p', { class: 'error', role: 'alert' }),
      buttons(
        h('button', { class: 'primary' }, 'Review the changes'),
        h('a', { href: address, class: 'button', onclick: () => drafts.delete(address) }, 'Discard')))),
  ];
}

async function review(edit, address) {
  const { conflict, changes } = await ask('config/preview', edit);
  if (conflict) {
    throw new Error(`${conflict.author} has changed the document since you began. Discard your text, and edit again.`);
  }

  if (changes.total === 0) {
    throw new Error(`${edit.document} already has these values.`);
  }

  confirm({
    title: `Publish ${edit.document}?`,
    text: 'Running instances use the new values immediately. With a percentage or labels, only some of them do.',
    details: changeTable(changes, 'Now', 'New release'),
    fields: [field('Note for the history', 'note'), rolloutFields()],
    verb: 'Publish',
    run: async values => {
      const done = await change('config/publish', { ...values, ...edit });
      drafts.delete(address);
      location.hash = address;
      return done;
    },
  });
}
