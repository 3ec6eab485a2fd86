// Shows the topics and the lag of consumer groups. Each member reports the partitions that it leads.

import { bytes, number } from './text.js';
import { element, fillRows, find, setText } from './elements.js';
import { total } from './metrics.js';
import { isWell, page } from './members.js';

const rowsMax = 50;

// Adds the samples of all members by their labels. The highest sum comes first.
function sumsOf(members, name) {
  const sums = new Map();
  for (const { labels, value } of members.flatMap(member => member.now[name])) {
    const key = JSON.stringify([labels.group, labels.topic]);
    sums.set(key, { ...labels, key, value: value + (sums.get(key)?.value ?? 0) });
  }

  return [...sums.values()].sort((one, other) => other.value - one.value || one.key.localeCompare(other.key));
}

// An unchanged list stays, because it may be open.
function suggest(list, names) {
  const sorted = [...new Set(names)].sort();
  if (JSON.stringify(sorted) !== JSON.stringify([...list.options].map(option => option.value))) {
    list.replaceChildren(...sorted.map(value => element('option', { value })));
  }
}

export function showQueue() {
  const members = [...page.members.values()];
  const users = members.filter(member => isWell(member) && member.now.hasQueue);
  find('queue').hidden = users.length === 0;
  find('queue-link').hidden = users.length === 0;
  const [topics, lags] = [sumsOf(users, 'topicBytes'), sumsOf(users, 'lags')];
  const messages = new Map(sumsOf(users, 'topicMessages').map(one => [one.topic, one.value]));
  setText(find('queue-note'), [
    `${number(topics.length)} topic${topics.length === 1 ? '' : 's'} with ${bytes(total(topics, one => one.value))}.`,
    ...users.length < members.length ? ['Partitions are missing if their leader does not answer.'] : [],
    ...Math.max(topics.length, lags.length) > rowsMax
      ? [`The tables have the ${rowsMax} highest values. \`sampan topics\` and \`sampan consumers\` show all.`]
      : [],
  ].join(' '));
  suggest(find('topic-names'), topics.map(one => one.topic));
  suggest(find('group-names'), lags.map(one => one.group));
  find('topics-table').hidden = topics.length === 0;
  find('lags-table').hidden = lags.length === 0;

  // A plain 0 would look like lost messages.
  const bound = users.length < members.length ? 'at least ' : '';
  fillRows(find('topic-rows'), topics.slice(0, rowsMax)
    .map(({ topic, value }) => [topic, bound + number(messages.get(topic) ?? 0), bound + bytes(value)]));
  fillRows(find('lag-rows'), lags.slice(0, rowsMax)
    .map(({ group, topic, value }) => [group, topic, bound + number(value)]));
}
