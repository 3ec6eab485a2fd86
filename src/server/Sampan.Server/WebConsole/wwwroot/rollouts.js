// The fields that select the instances of a rollout, with the list of those that they select.

import { h, update, valuesOf } from './elements.js';
import { explain } from './errors.js';
import { badge, checkbox, field, more, note, table } from './parts.js';
import { ask } from './requests.js';
import { number, plural } from './text.js';

/** @param {boolean | null} isSelected */
function describe(isSelected) {
  if (isSelected === null) {
    return badge('unknown', 'warn');
  }

  return isSelected ? badge('gets it', 'good') : badge('not selected');
}

/** @param {Views['config/selection']} answer */
const showSelection = ({ rows, total, selected }) => [
  h('h3', {}, `${number(selected)} of ${plural(total, 'running instance')} selected`),
  rows.length > 0 && table([
    ['Instance', one => [one.name, more(one.labels)]],
    ['New release', one => describe(one.isSelected)],
  ], rows, one => `${one.service}/${one.name}`),
  total > rows.length && note(`These are the first ${number(rows.length)}.`),
];

/**
 * @param {string} document
 * @param {Rollout} [rollout]
 */
export function rolloutFields(document, rollout) {
  const selection = h('div', { role: 'status' }, note('Loading …'));
  let latestRequestNumber = 0;

  /** @param {Fields} values */
  async function list({ percent, labels }) {
    const requestNumber = ++latestRequestNumber;
    const content = await ask('config/selection', { document, percent, labels })
      .then(showSelection, error => note(explain(error)));
    if (requestNumber === latestRequestNumber) {
      update(selection, content);
    }
  }

  /** @param {Event} event */
  function oninput(event) {
    const { form } = /** @type {HTMLInputElement} */ (event.target);
    update(selection, note('Loading …'));
    list(form ? valuesOf(form) : {});
  }

  list({ percent: rollout?.percent, labels: rollout?.labels });
  return [
    field('Percentage of the instances', 'percent', `${rollout?.percent ?? ''}`,
      { inputmode: 'numeric', placeholder: 'all', oninput }),
    field('Only instances with these labels', 'labels', rollout?.labels,
      { placeholder: 'version=1.5.0, zone=a', oninput }),
    checkbox('Allow a rollout that selects no running instance', 'allowNone'),
    selection,
  ];
}
