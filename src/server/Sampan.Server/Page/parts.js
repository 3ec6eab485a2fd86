// The parts of which views consist.

import { addressOf, addressWith, readAddress } from './address.js';
import { h } from './elements.js';
import { formatJson, moment, number } from './text.js';

export const link = (text, parts, query) => h('a', { href: addressOf(parts, query) }, text);
export const note = (...content) => h('p', { class: 'note' }, ...content);
export const more = text => text ? h('small', {}, text) : null;
export const code = text => h('code', {}, text);
export const empty = (...sentence) => h('p', { class: 'empty' }, ...sentence);

// The level is good, warn, bad, busy or plain. The text says the same as the color.
export const badge = (text, level) => h('span', { class: `badge ${level ?? 'plain'}` }, text);

export const time = value => value
  ? h('time', { datetime: new Date(value).toISOString(), title: new Date(value).toString() }, moment(value))
  : '–';

// A button in a row has a label that also names the row.
export const button = (text, onclick, { label, kind } = {}) =>
  h('button', { type: 'button', onclick, class: kind, 'aria-label': label, 'data-key': label ? null : text }, text);

export const buttons = (...all) => h('div', { class: 'buttons' }, ...all);

export function heading(title, { parents = [], beside, actions } = {}) {
  return h('div', { class: 'heading', 'data-key': 'heading' },
    parents.length > 0 && h('nav', { 'aria-label': 'Breadcrumb' }, parents.map(parent => [parent, ' / '])),
    h('h1', { tabindex: -1 }, title), beside, actions && buttons(actions));
}

export const section = (title, ...content) =>
  h('section', { 'data-key': title, 'aria-label': title }, h('h2', {}, title), ...content);

export const panel = (name, ...content) => h('section', { 'data-key': name, 'aria-label': name }, ...content);

export const banner = (level, sentence, ...rest) =>
  h('div', { class: `banner ${level}`, 'data-key': level }, h('strong', {}, sentence), h('div', {}, ...rest));

// Shows pairs of a name and a value, without those that have no value.
export const facts = pairs => h('dl', { class: 'facts' }, pairs.filter(([, value]) => value || value === 0)
  .map(([name, value]) => h('div', { 'data-key': name }, h('dt', {}, name), h('dd', {}, value))));

export const json = (text, label) =>
  h('pre', { tabindex: 0, role: 'group', 'aria-label': label }, formatJson(text) ?? text);

// Each column is a name, a function for the cell of a row, and an optional class. On a telephone, each row is a card,
// and the roles keep it a table for screen readers.
export function table(columns, rows, keyOf) {
  const cellOf = (row, [name, contentOf, kind], at) => at === 0
    ? h('th', { scope: 'row', role: 'rowheader', class: kind }, contentOf(row))
    : h('td', { role: 'cell', class: kind, 'data-name': name }, contentOf(row));
  return h('table', { role: 'table' },
    h('thead', { role: 'rowgroup' }, h('tr', { role: 'row' },
      columns.map(([name, , kind]) => h('th', { scope: 'col', role: 'columnheader', class: kind }, name)))),
    h('tbody', { role: 'rowgroup' }, rows.map(row => h('tr', { role: 'row', 'data-key': keyOf(row) },
      columns.map((column, at) => cellOf(row, column, at))))));
}

export function field(label, name, value = '', attributes = {}) {
  return h('label', {}, label, h('input', {
    name, value, 'data-value': value, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', ...attributes,
  }));
}

export function choice(label, name, value = '', options) {
  const all = options.includes(value) || value === '' ? options : [...options, value];
  const onchange = event => event.target.form.requestSubmit();
  return h('label', {}, label, h('select', { name, 'data-value': value, onchange },
    ['', ...all].map(one => h('option', { value: one, selected: one === value, 'data-key': one }, one || 'all'))));
}

// A form whose fields become parameters of the address. A new search begins at the first page.
export function filters(label, fields, resets = ['skip']) {
  const onsubmit = event => {
    event.preventDefault();
    const first = Object.fromEntries(resets.map(name => [name, '']));
    location.hash = addressWith({ ...Object.fromEntries(new FormData(event.target)), ...first });
  };
  return h('form', { class: 'fields', role: 'search', 'aria-label': label, onsubmit }, fields, h('button', {}, 'Find'));
}

// A view can have several lists. Each has its own prefix for the parameters q and skip.
export function pageFields(prefix = '') {
  const { query } = readAddress();
  return { q: query[`${prefix}q`], skip: query[`${prefix}skip`] };
}

// Shows one page of a list, with a filter. A list without any rows shows the sentence `ifEmpty` instead.
export function pagedTable(answer, { label, prefix = '', columns, keyOf, ifEmpty }) {
  const { q = '' } = pageFields(prefix);
  if (answer.total === 0 && q === '') {
    return empty(ifEmpty);
  }

  const { rows, total, skip, size } = answer;
  const linkTo = (text, first) => h('a', { href: addressWith({ [`${prefix}skip`]: first }), 'data-key': text }, text);
  return [
    (total > 10 || q !== '') && filters(label, field(`Filter ${label}`, `${prefix}q`, q), [`${prefix}skip`]),
    rows.length === 0 ? empty('Nothing matches.') : table(columns, rows, keyOf),
    (skip > 0 || total > size) && h('nav', { class: 'pages', 'aria-label': `Pages of ${label}` },
      skip > 0 && linkTo('Previous', Math.max(0, skip - size)),
      `${number(Math.min(skip + 1, total))} to ${number(Math.min(skip + size, total))} of ${number(total)}`,
      skip + size < total && linkTo('Next', skip + size)),
  ];
}

// Each tab is a name and an address.
export const tabs = (label, all, current) => h('nav', { class: 'tabs', 'aria-label': label },
  all.map(([name, href]) => h('a', { href, 'aria-current': name === current && 'page' }, name)));
