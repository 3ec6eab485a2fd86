// Draws the figures of the last minutes.

import { h } from './elements.js';
import { number, rate } from './text.js';

const height = 40;

/** @param {number[]} values */
function graph(values) {
  const shown = values.length === 1 ? [values[0], values[0]] : values;
  const highest = Math.max(...shown, 1);
  const line = shown.map((value, at) =>
    `${100 * at / (shown.length - 1)},${height - 1 - (height - 4) * value / highest}`);
  return h('svg', { viewBox: `0 0 100 ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    h('polygon', { points: line.length > 0 ? [`0,${height}`, ...line, `100,${height}`].join(' ') : '' }),
    h('polyline', { points: line.join(' ') }));
}

/** @type {(name: Content, value: string, rest: string, values?: number[]) => HTMLElement} */
export const figure = (name, value, rest, values) => h('div', { class: 'figure' },
  h('dt', {}, name), h('dd', {}, h('b', {}, value), h('small', {}, rest), values && graph(values)));

/**
 * Shows a figure to which each member contributes. Without all members, a plain number would look like lost data.
 * @param {Content} name
 * @param {ClusterState['figures']} figures
 * @param {'writes' | 'reads' | 'messages' | 'lag'} kind
 * @param {string} rest
 */
export function series(name, figures, kind, rest) {
  const values = figures[kind];
  const newest = values.at(-1);
  if (newest === undefined) {
    return figure(name, '–', rest, values);
  }

  const text = kind === 'writes' || kind === 'reads' ? `${rate(newest)} /s` : number(newest);
  return figure(name, figures.isPartial ? `≥ ${text}` : text, rest, values);
}
