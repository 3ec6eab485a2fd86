// Shows etcd keys, the keys of the key-value store, and leases.

import { addressOf, addressWith } from './address.js';
import { endOf, formatHex, fromBase64, keyOf, nameOf, textOf, toBase64 } from './bytes.js';
import { h } from './elements.js';
import { call, findLeader, isWell, page } from './members.js';
import {
  code, empty, facts, field, filters, heading, json, link, note, panel, section, table, tabs, time,
} from './parts.js';
import { bytes, counted, hexId, number, plural, seconds } from './text.js';

const rowsMax = 50;
const shownBytesMax = 64 * 1024;
const leaseKeysMax = 10;

// Without a leader, only the data of one member can be read.
const readRange = request => call('kv/range', { ...request, serializable: page.isRead && findLeader() === null });

// A request would create the key-value store.
const hasStore = () => [...page.members.values()].some(member => isWell(member) && member.now.regions > 0);

// Each kind returns a page of keys with the first key of the next page, and one key with its value.
const kinds = {
  etcd: {
    title: 'etcd keys',
    ifEmpty: 'Keys appear here when a client of etcd\'s API writes them.',
    async list(prefix, from) {
      const { kvs = [], count = 0 } = await readRange({
        key: toBase64(from.length > 0 ? from : [0]), range_end: toBase64(endOf(prefix)), limit: rowsMax + 1,
        keys_only: true,
      });
      const keys = kvs.map(one => ({ ...one, revision: one.mod_revision }));
      return { keys: keys.slice(0, rowsMax), next: keys[rowsMax]?.key, count: Number(count) };
    },
    async read(key) {
      const [found] = (await readRange({ key })).kvs ?? [];
      return found && { ...found, revision: found.mod_revision };
    },
  },
  store: {
    title: 'Key-value store',
    ifEmpty: ['Keys appear here when an application writes them with the package ', code('Sampan.Client'), '.'],
    async list(prefix, from) {
      const end = endOf(prefix);
      const { found = [], next } = hasStore() ? await call('page/kv/scan', {
        start: toBase64(from), end: end.length === 1 && end[0] === 0 ? '' : toBase64(end), limit: rowsMax,
        keys_only: true,
      }) : {};
      return { keys: found, next };
    },
    read: async key => hasStore() ? (await call('page/kv/get', { key })).found : null,
  },
};

const keyLink = (kind, key) => link(code(nameOf(fromBase64(key))), ['keys', kind, nameOf(fromBase64(key))]);

export async function showKeys([name = 'etcd', key], query) {
  if (key && kinds[name]) {
    return showKey(name, key, query);
  }

  const all = [...Object.entries(kinds), ['leases', { title: 'Leases' }]];
  const current = kinds[name]?.title ?? 'Leases';
  return [
    heading('Keys'),
    tabs('Kinds of keys', all.map(([path, { title }]) => [title, addressOf(['keys', path])]), current),
    panel(current, kinds[name] ? await showList(name, query) : await showLeases(query)),
  ];
}

async function showList(name, { prefix = '', from }) {
  const search = filters('keys', field('Keys that begin with', 'prefix', prefix, { class: 'code' }), ['from']);
  try {
    const { keys, next, count } = await kinds[name].list(keyOf(prefix), keyOf(from ?? prefix));
    return [
      search,
      keys.length === 0 ? empty(prefix ? 'No key begins with that.' : kinds[name].ifEmpty) : table([
        ['Key', one => keyLink(name, one.key)],
        ['Revision', one => counted(one.revision), 'end'],
      ], keys, one => one.key),
      count > 0 && note(`${plural(count, 'key')}${from ? ' from here on' : ''}.`,
        page.isRead && !findLeader() && ' There is no leader, so these can be old.'),
      (from || next) && h('nav', { class: 'pages', 'aria-label': 'Pages of keys' },
        from && h('a', { href: addressWith({ from: '' }), 'data-key': 'first' }, 'First'),
        next && h('a', { href: addressWith({ from: nameOf(fromBase64(next)) }), 'data-key': 'next' }, 'Next')),
    ];
  } catch (error) {
    if (!error.isDenied) {
      throw error;
    }

    return [search, h('p', { class: 'empty still' }, `Type a prefix that the user ${page.user} may read.`)];
  }
}

async function showKey(name, key, { format }) {
  const found = await kinds[name].read(toBase64(keyOf(key)));
  const title = heading(key, { parents: [link(kinds[name].title, ['keys', name])] });
  if (!found) {
    return [title, panel('Value', empty('This key does not exist.'))];
  }

  const value = fromBase64(found.value);
  const text = textOf(value);
  const shown = text === null ? 'Hex' : format ?? 'Text';
  const formats = text === null ? ['Hex'] : ['Text', 'Hex'];
  return [
    title,
    section('Details', facts([
      ['Size', bytes(value.length)], ['Revision', counted(found.revision)],
      ['Created at revision', found.create_revision && counted(found.create_revision)],
      ['Writes', found.version && counted(found.version)], ['Lease', found.lease && code(hexId(found.lease))],
      ['Expires', found.expires_at_ms && time(Number(found.expires_at_ms))],
    ])),
    section('Value',
      tabs('Formats', formats.map(one => [one, addressWith({ format: one })]), shown),
      json(shown === 'Hex' ? formatHex(value.subarray(0, shownBytesMax)) : text.slice(0, shownBytesMax), 'The value'),
      value.length > shownBytesMax && note(`Only the first ${bytes(shownBytesMax)} are shown.`)),
  ];
}

async function showLeases({ skip = 0 }) {
  const { leases: all = [] } = await call('lease/leases', {});
  const first = Number(skip) || 0;
  const leases = await Promise.all(all.map(lease => lease.ID).sort().slice(first, first + rowsMax)
    .map(ID => call('lease/timetolive', { ID, keys: true })));
  if (all.length === 0) {
    return empty('Leases appear here while clients of etcd\'s API have keys that expire.');
  }

  return [
    table([
      ['Lease', one => code(hexId(one.ID))],
      ['Time left', one => Number(one.TTL) < 0 ? 'ended' : seconds(Number(one.TTL ?? 0))],
      ['Time to live', one => seconds(Number(one.grantedTTL ?? 0))],
      ['Keys', ({ keys = [] }) => [
        keys.slice(0, leaseKeysMax).map(key => h('p', {}, keyLink('etcd', key))),
        keys.length > leaseKeysMax && `and ${number(keys.length - leaseKeysMax)} more`], 'wide'],
    ], leases, one => one.ID),
    h('nav', { class: 'pages still', 'aria-label': 'Pages of leases' }, `${plural(all.length, 'lease')}`,
      first + rowsMax < all.length && link('Next', ['keys', 'leases'], { skip: first + rowsMax })),
  ];
}
