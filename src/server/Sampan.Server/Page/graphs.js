// Draws the figures of the last five minutes.

import { h } from './elements.js';
import { historyMs } from './members.js';
import { total } from './metrics.js';

const points = 60;
const height = 40;
const rateMs = 10_000;

// Calls a function for each point of a graph. It returns null for a time before the console was opened.
const sample = valueAt => Array.from(
  { length: points }, (_, at) => valueAt(Date.now() - historyMs * (1 - (at + 1) / points)));

// Each history is a list of samples with a time. Returns the sums of a level, such as the lag.
export const levelsOf = (histories, name) => sample(end => {
  const known = histories.map(history => history.findLast(one => one.at <= end)).filter(Boolean);
  return known.length > 0 ? total(known, one => one[name]) : null;
});

// The same for the growth of a counter, per second.
export const ratesOf = (histories, name) => sample(end => {
  const rates = histories.map(history => {
    const last = history.findLast(one => one.at <= end);
    const first = history.findLast(one => one.at <= end - rateMs) ?? history[0];
    return last && last !== first ? (last[name] - first[name]) * 1000 / (last.at - first.at) : null;
  }).filter(one => one !== null);
  return rates.length > 0 ? total(rates, one => one) : null;
});

// The graph begins with the first known value, so it has its full width from the start.
export function graph(values) {
  const known = values.filter(value => value !== null);
  const shown = known.length === 1 ? [known[0], known[0]] : known;
  const highest = Math.max(...shown, 1);
  const yOf = value => height - 1 - (height - 4) * value / highest;
  const line = shown.map((value, at) => `${100 * at / (shown.length - 1)},${yOf(value)}`);
  return h('svg', { viewBox: `0 0 100 ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    h('polygon', { points: line.length > 0 ? [`0,${height}`, ...line, `100,${height}`].join(' ') : '' }),
    h('polyline', { points: line.join(' ') }));
}

export const figure = (name, value, rest, values) => h('div', { class: 'figure' },
  h('dt', {}, name), h('dd', {}, h('b', {}, value), h('small', {}, rest), values && graph(values)));
