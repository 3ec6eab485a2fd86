// Shows topics and their messages. It retries and deletes dead letters.

import { addressOf } from './address.js';
import { confirm } from './dialog.js';
import { h } from './elements.js';
import { explain, isRefusal } from './errors.js';
import { groupTable, onlyPermitted, showGroup, topicLink } from './groups.js';
import { pagedTable, pageFields, pager } from './pager.js';
import {
  badge, banner, button, buttons, code, empty, facts, field, filters, heading, known, link, note, panel, section, table,
  tabs, time,
} from './parts.js';
import { ask } from './requests.js';
import { counted, number, plural, size } from './text.js';
import { clock, dateAndClock, withZone } from './times.js';
import { inlineViewer, viewer } from './viewer.js';

/** @import { View } from './view.js' */

const searchRequestsMax = 5;

/** @param {View} view */
export function showMessages(view) {
  const [kind, name, topic] = view.parts;
  if (kind === 'topics' && name) {
    return showTopic(view, name);
  }

  return kind === 'groups' && topic ? showGroup(name, topic) : showLists(kind === 'groups');
}

/** @param {boolean} isOfGroups */
async function showLists(isOfGroups) {
  return [
    heading('Messages'),
    tabs('Lists', [['Topics', addressOf(['messages'])], ['Consumer groups', addressOf(['messages', 'groups'])]],
      isOfGroups ? 'Consumer groups' : 'Topics'),
    panel('List', isOfGroups ? groupTable(await ask('groups/list', pageFields())) : await showTopics()),
  ];
}

const showTopics = async () => pagedTable(await ask('topics/list', pageFields()), {
  label: 'topics',
  columns: [
    ['Topic', one => [topicLink(one.name), ' ', one.isDead && Boolean(one.messages) && badge('dead letters', 'bad')]],
    ['Partitions', one => number(one.partitions), 'end'],
    ['Messages', one => known(one.messages, number), 'end'],
    ['Size', one => known(one.bytes, size), 'end'],
  ],
  keyOf: one => one.name,
  ifEmpty: [
    'Topics appear here when an application uses ', code('Sampan.Messages'), ' or a Kafka client.', onlyPermitted(),
  ],
});

/**
 * Each request searches for a short time. The user continues a longer search.
 * @type {(topic: string, query: Query) => Promise<Views['messages/list']>}
 */
async function search(topic, { key, id, since = '', partition, page }) {
  const conditions = { topic, key, id, since: withZone(since), partition };
  let found = await ask('messages/list', { ...conditions, page });
  for (let sent = 1; sent < searchRequestsMax && found.rows.length === 0 && found.next; sent++) {
    found = await ask('messages/list', { ...conditions, page: found.next });
  }

  return found;
}

/** @type {(view: View, name: string) => Promise<Content>} */
async function showTopic(view, name) {
  const [{ rows: [topic] }, groups] = await Promise.all([
    ask('topics/list', { topic: name }),
    ask('groups/list', { ...pageFields('group'), topic: name }),
  ]);
  if (!topic) {
    return [heading(name), empty('There is no such topic that you may see.')];
  }

  const { key, id, since, partition } = view.query;
  const summary = [
    known(topic.messages, count => plural(count, 'message')),
    known(topic.bytes, size),
    plural(topic.partitions, 'partition'),
  ];
  return [
    heading(name, { parents: [link('Messages', ['messages'])], beside: note(summary.join(', ')) }),
    Boolean(groups.total || view.query.groupq) && section('Consumer groups', groupTable(groups, 'group')),
    section(topic.isDead ? 'Dead letters' : 'Messages', !topic.mayRead ? empty('You may not read these messages.') : [
      filters('messages', [
        field('Key', 'key', key),
        field('ID', 'id', id),
        field('Since', 'since', since, { placeholder: `2h or ${dateAndClock(Date.now()).split(' ')[0]} 09:00` }),
        topic.partitions > 1 && field('Partition', 'partition', partition, { inputmode: 'numeric', size: 6 }),
      ]),
      await showPage(view, topic),
    ]),
  ];
}

/** @type {(view: View, topic: Topic) => Promise<Content>} */
async function showPage(view, topic) {
  // Dead letters move when a colleague removes one, which also changes the size. Other lists stay while they are read.
  const version = topic.isDead ? `${topic.messages} ${topic.bytes}` : '';
  let kept;
  try {
    kept = await view.keep('messages', () => search(topic.name, view.query), version);
  } catch (error) {
    if (isRefusal(error)) {
      throw error;
    }

    // The filter must stay, so that the user can correct it.
    return h('p', { class: 'error' }, explain(error));
  }

  const { value: found, readAt } = kept;
  return [
    note(
      `The ${found.isNewestFirst ? 'newest' : 'oldest'} messages of each partition come first. `,
      `This list is from ${clock(readAt)}. `,
      found.unread ? `It omits ${plural(found.unread, 'partition')}, which you can enter above. ` : '',
      button('Refresh', () => dispatchEvent(new Event('changed')))),
    h('ol', { class: 'messages' }, found.rows.map(message => showMessage(message, topic))),
    found.rows.length === 0 && empty(found.next ? 'No message so far matches.' : 'There are no such messages.'),
    pager(found, 'messages'),
  ];
}

/** @type {(message: Message, topic: Topic) => Content} */
function showMessage(message, topic) {
  const { id, partition, offset } = message;
  const position = `partition ${partition}, offset ${counted(offset)}`;
  if (message.damage !== null) {
    return h('li', {}, banner('bad', `The messages up to ${position} cannot be read.`, message.damage));
  }

  /** @type {(text: string, isRetried: boolean) => HTMLElement} */
  const removeButton = (text, isRetried) => button(text, () => remove(message, topic, isRetried),
    { label: `${text} ${id} at ${partition}/${offset}`, kind: isRetried ? 'primary' : undefined });
  return h('li', { 'data-key': `${partition}/${offset}` },
    showContent(message, topic),
    message.headerCount > 0 && h('details', {}, h('summary', {}, plural(message.headerCount, 'header')),
      showHeaders(message, topic)),
    buttons(topic.mayRetry && removeButton('Retry', true), topic.mayDelete && removeButton('Delete', false)));
}

/** @type {(message: Message, topic: Topic, part: string, header?: number) => (from: number) => Promise<string>} */
const partReader = ({ id, partition, offset }, topic, part, header) => async from =>
  (await ask('messages/read', { topic: topic.name, id, partition, offset, part, header, from })).base64;

/** @type {(message: Message, topic: Topic) => Content} */
function showContent(message, topic) {
  const { id, partition, offset, key, value, error } = message;
  const place = `at offset ${offset} of partition ${partition}`;
  return [
    facts([
      ['ID', link(id, ['messages', 'topics', topic.name], { id })],
      ['Key', inlineViewer(key, `Key ${place}`, partReader(message, topic, 'key'))],
      ['Time', message.time && time(message.time)],
      ['Position', `partition ${partition}, offset ${counted(offset)}`],
    ]),
    topic.isDead && error !== null && banner('bad', 'The handler has failed.', error),
    viewer(value, `Value ${place}`, partReader(message, topic, 'value')),
  ];
}

/** @type {(message: Message, topic: Topic) => Content} */
const showHeaders = (message, topic) => [
  message.headerCount > message.headers.length && note(`These are the last ${message.headers.length}.`),
  table([
    ['Name', one => inlineViewer(one.name, 'Header name', partReader(message, topic, 'header-name', one.number))],
    ['Value', one => inlineViewer(one.value, 'Header', partReader(message, topic, 'header-value', one.number)), 'wide'],
  ], message.headers, one => one.number),
];

/** @type {(message: Message, topic: Topic, isRetried: boolean) => void} */
function remove(message, topic, isRetried) {
  const { id, partition, offset } = message;
  const verb = isRetried ? 'Retry' : 'Delete';
  confirm({
    title: `${verb} this dead letter of ${topic.name}?`,
    text: isRetried ? 'Its consumer group gets the message again.' : 'It is never handled. That cannot be undone.',
    details: showContent(message, topic),
    verb,
    isDangerous: !isRetried,
    hasRoot: false,
  }, isRetried ? 'messages/retry' : 'messages/delete', { topic: topic.name, id, partition, offset });
}
