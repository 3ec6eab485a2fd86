// The parts of which views consist.

import { addressOf, addressWith } from './address.js';
import { h, onSubmit } from './elements.js';
import { moment } from './times.js';

/** @type {(text: Content, parts: (string | number)[], query?: Query) => HTMLElement} */
export const link = (text, parts, query) => h('a', { href: addressOf(parts, query) }, text);

/** @param {Content[]} content */
export const note = (...content) => h('p', { class: 'note' }, content);

/** @param {Content} text */
export const more = text => text ? h('small', {}, text) : null;

/** @param {string} text */
export const code = text => h('code', {}, text);

/** @param {Content[]} sentence */
export const empty = (...sentence) => h('p', { class: 'empty' }, sentence);

/**
 * The text says the same as the color.
 * @param {string} text
 * @param {Level} level
 */
export const badge = (text, level = 'plain') => h('span', { class: `badge ${level}` }, text);

/** @param {string | number | null} value */
export const time = value => value
  ? h('time', { datetime: new Date(value).toISOString(), title: new Date(value).toString() }, moment(value))
  : '–';

/**
 * Shows a figure that the member may be unable to state.
 * @template T
 * @param {T | null} value
 * @param {(value: T) => string} format
 */
export const known = (value, format) => value === null ? 'unknown' : format(value);

/**
 * A button in a row has a label that also names the row.
 * @param {string} text
 * @param {() => void} onclick
 * @param {{ label?: string, kind?: 'primary' }} options
 */
export const button = (text, onclick, { label, kind } = {}) =>
  h('button', { type: 'button', onclick, class: kind, 'aria-label': label, 'data-key': text }, text);

/** @param {Content[]} all */
export const buttons = (...all) => h('div', { class: 'buttons' }, all);

/**
 * @param {string} title
 * @param {{ parents?: Content[], beside?: Content, actions?: Content }} options
 */
export function heading(title, { parents = [], beside, actions } = {}) {
  return h('div', { class: 'heading', 'data-key': 'heading' },
    parents.length > 0 && h('nav', { 'aria-label': 'Breadcrumb' }, parents.map(parent => [parent, ' / '])),
    h('h1', { tabindex: -1 }, title),
    beside,
    actions && buttons(actions));
}

/** @type {(name: string, ...content: Content[]) => HTMLElement} */
export const panel = (name, ...content) =>
  h('section', { 'data-key': name, 'aria-label': name, tabindex: -1 }, content);

/** @type {(title: string, ...content: Content[]) => HTMLElement} */
export const section = (title, ...content) => panel(title, h('h2', {}, title), content);

/** @type {(level: Level, sentence: Content, ...rest: Content[]) => HTMLElement} */
export const banner = (level, sentence, ...rest) =>
  h('div', { class: `banner ${level}`, 'data-key': level }, h('strong', {}, sentence), h('div', {}, rest));

/**
 * Shows pairs of a name and a value, without those that have no value.
 * @param {[string, Content][]} pairs
 */
export const facts = pairs => h('dl', { class: 'facts' }, pairs.filter(([, value]) => value)
  .map(([name, value]) => h('div', { 'data-key': name }, h('dt', {}, name), h('dd', {}, value))));

/**
 * On a telephone, each row is a card, and the roles keep it a table for screen readers.
 * @template Row
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 * @param {(row: Row) => string | number} keyOf
 */
export function table(columns, rows, keyOf) {
  /** @type {(row: Row, column: Column<Row>, at: number) => HTMLElement} */
  const cellOf = (row, [name, contentOf, kind], at) => at === 0
    ? h('th', { scope: 'row', role: 'rowheader', class: kind }, contentOf(row))
    : h('td', { role: 'cell', class: kind, 'data-name': name }, contentOf(row));
  return h('table', { role: 'table' },
    h('thead', { role: 'rowgroup' }, h('tr', { role: 'row' },
      columns.map(([name, , kind]) => h('th', { scope: 'col', role: 'columnheader', class: kind }, name)))),
    h('tbody', { role: 'rowgroup' }, rows.map(row => h('tr', { role: 'row', 'data-key': keyOf(row) },
      columns.map((column, at) => cellOf(row, column, at))))));
}

/**
 * Returns the column with the buttons of each row, if the user may change one of the rows.
 * @template Row
 * @param {Row[]} rows
 * @param {(row: Row) => boolean} isAllowed
 * @param {(row: Row) => Content} buttonsOf
 * @returns {Column<Row>[]}
 */
export const actionColumn = (rows, isAllowed, buttonsOf) =>
  rows.some(isAllowed) ? [['Actions', row => isAllowed(row) && buttons(buttonsOf(row))]] : [];

/**
 * @param {string} label
 * @param {string} name
 * @param {import('./elements.js').Attributes} attributes
 */
export function field(label, name, value = '', attributes = {}) {
  return h('label', {}, label, h('input', {
    name, value, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', ...attributes,
  }));
}

/** @type {(label: string, name: string, isRequired?: boolean) => HTMLElement} */
export const checkbox = (label, name, isRequired = false) =>
  h('label', { class: 'check' }, h('input', { type: 'checkbox', name, required: isRequired }), label);

/**
 * @param {string} label
 * @param {string} name
 * @param {string[]} options
 */
export function choice(label, name, options, value = '') {
  /** @param {Event} event */
  const onchange = event => /** @type {HTMLSelectElement} */ (event.target).form?.requestSubmit();
  return h('label', {}, label, h('select', { name, onchange }, [...new Set(['', ...options, value])]
    .map(one => h('option', { value: one, selected: one === value, 'data-key': one }, one || 'all'))));
}

/**
 * A form whose fields become parameters of the address. A new search begins at the first page.
 * @param {string} label
 * @param {Content} fields
 */
export function filters(label, fields, pageParameter = 'page') {
  const onsubmit = onSubmit(values => {
    const typed = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, value.trim()]));
    location.hash = addressWith({ ...typed, [pageParameter]: '' });
  });
  return h('form', { class: 'fields', role: 'search', 'aria-label': label, onsubmit }, fields, h('button', {}, 'Find'));
}

/**
 * @param {string} label
 * @param {[name: string, address: string][]} all
 * @param {string} current
 */
export const tabs = (label, all, current) => h('nav', { class: 'tabs', 'aria-label': label },
  all.map(([name, href]) => h('a', { href, 'aria-current': name === current && 'page' }, name)));
