// The pages of all lists. A view can have several lists, and each has its own prefix for the parameters q and page.

import { addressWith, readAddress } from './address.js';
import { h } from './elements.js';
import { empty, field, filters, table } from './parts.js';
import { number } from './text.js';

const rowsWithoutFilterMax = 10;

/**
 * A list that cannot be counted knows only its next page, so this has the page that led to each address.
 * @type {Map<string, string>}
 */
const trail = new Map();

/** Returns the fields with which the member selects the page of a list. */
export function pageFields(prefix = '') {
  const { query } = readAddress();
  return { q: query[`${prefix}q`], page: query[`${prefix}page`] };
}

/**
 * Returns the links to the other pages of a list.
 * @param {Page<unknown>} answer
 * @param {string} label
 */
export function pager({ rows, next, previous, first, total }, label, prefix = '') {
  const { page: current = '' } = pageFields(prefix);

  /** @param {string} page */
  const addressOfPage = page => addressWith({ [`${prefix}page`]: page });

  /** @type {(text: string, page: string, onclick?: () => void) => HTMLElement} */
  const linkTo = (text, page, onclick) => h('a', { href: addressOfPage(page), 'data-key': text, onclick }, text);
  const isFirst = first === undefined ? current === '' : first === 1;
  const before = previous ?? trail.get(`${prefix} ${addressOfPage(current)}`);
  if (isFirst && !next) {
    return null;
  }

  return h('nav', { class: 'pages', 'aria-label': `Pages of ${label}` },
    !isFirst && linkTo('First', ''),
    !isFirst && before !== undefined && linkTo('Previous', before),
    first !== undefined && total !== undefined
      && `${number(first)} to ${number(first + rows.length - 1)} of ${number(total)}`,
    next && linkTo('Next', next, () => trail.set(`${prefix} ${addressOfPage(next)}`, current)));
}

/**
 * Shows one page of a list, with a filter. A list without any rows shows the sentence `ifEmpty` instead.
 * @template Row
 * @param {Page<Row>} answer
 * @param {{
 *   label: string, prefix?: string, columns: Column<Row>[], keyOf: (row: Row) => string | number, ifEmpty: Content,
 * }} options
 */
export function pagedTable(answer, { label, prefix = '', columns, keyOf, ifEmpty }) {
  const { q = '' } = pageFields(prefix);
  const { rows, total = 0 } = answer;
  if (total === 0 && q === '') {
    return empty(ifEmpty);
  }

  const hasFilter = total > rowsWithoutFilterMax || q !== '';
  return [
    hasFilter && filters(label, field(`Filter ${label}`, `${prefix}q`, q), `${prefix}page`),
    rows.length === 0 ? empty('Nothing matches.') : table(columns, rows, keyOf),
    pager(answer, label, prefix),
  ];
}
