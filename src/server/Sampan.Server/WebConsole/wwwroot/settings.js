// Shows the values of configuration documents, and their differences.

import { h } from './elements.js';
import { badge, code, empty, note, table } from './parts.js';
import { excerpts, number } from './text.js';
import { isShort, textViewer } from './viewer.js';

/**
 * @param {Setting | null} setting
 * @param {string} label
 * @param {'span' | 'del' | 'ins'} element
 */
export function showSetting(setting, label, element = 'span') {
  if (setting === null || setting.text === null) {
    return badge(setting === null ? 'not set' : 'null');
  }

  const isInline = setting.text !== '' && isShort(setting.text);
  return isInline ? h(element, { class: 'value' }, setting.text) : textViewer(setting.text, label);
}

/**
 * Shows one side of a change. Of two long texts, it shows the part that differs.
 * @param {SettingChange} change
 * @param {'before' | 'after'} side
 */
function showSide(change, side) {
  const element = side === 'before' ? 'del' : 'ins';
  const whole = showSetting(change[side], `${change.name} ${side}`, element);
  const before = change.before?.text;
  const after = change.after?.text;
  if (!before || !after || isShort(before) || isShort(after)) {
    return whole;
  }

  return [
    h(element, { class: 'value excerpt', tabindex: 0 }, excerpts(before, after)[side]),
    h('details', {}, h('summary', {}, 'Whole value'), whole),
  ];
}

/** @type {(before: string, after: string) => Column<SettingChange>[]} */
export const changeColumns = (before, after) => [
  ['Name', one => code(one.name)],
  [before, one => showSide(one, 'before'), 'wide'],
  [after, one => showSide(one, 'after'), 'wide'],
];

/** @type {(changes: Changes, before: string, after: string) => Content} */
export function changeTable({ rows, total }, before, after) {
  if (total === 0) {
    return empty('The values are the same.');
  }

  return [
    total > rows.length && note(`${number(total)} values differ. These are the first ${number(rows.length)}.`),
    table(changeColumns(before, after), rows, one => one.name),
  ];
}
