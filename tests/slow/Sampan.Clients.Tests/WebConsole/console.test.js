// Tests the parts of the console that need no document.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';

process.env.TZ = 'America/New_York';
globalThis.location = { hash: '', origin: 'http://home' };
Object.defineProperty(globalThis, 'sessionStorage', { value: { getItem: () => null } });

const load = name => import(`../../../../src/server/Sampan.Server/WebConsole/wwwroot/${name}.js`);
const { addressOf, addressWith, readAddress } = await load('address');
const { encode, endOf, formatHex, keyOf, nameOf } = await load('bytes');
const { call, readState } = await load('connection');
const { RequestError } = await load('errors');
const { Reading } = await load('reading');
const { excerpts, formatJson, visible } = await load('text');
const { dateAndClock, moment, withZone } = await load('times');
const { formatsOf } = await load('viewer');
const { describeWait } = await load('waits');

test('any key has a name that reads back as that key', () => {
  const samples = [0, 0x0a, 0x20, 0x34, 0x41, 0x5c, 0x78, 0x80, 0x8f, 0xa0, 0xc2, 0xd0, 0xe2, 0xed, 0xf0, 0xff];
  for (let number = 0; number < samples.length ** 4; number++) {
    const key = Uint8Array.from([0, 4, 8, 12], shift => samples[(number >> shift) & 15]);
    assert.deepEqual(keyOf(nameOf(key).trim()), key);
  }
});

test('only the bytes that cannot be seen are escaped', () => {
  assert.equal(nameOf(encode('ключ\\1 ')), 'ключ\\\\1\\x20');
  assert.equal(nameOf(Uint8Array.of(0xff, ...encode('你\u200f'))), '\\xff你\\xe2\\x80\\x8f');
  assert.equal(visible('a\u200fb\r\nc\0'), 'a⟨U+200F⟩b\nc⟨U+0000⟩');
});

test('a prefix ends before the next one', () => {
  assert.deepEqual(endOf(Uint8Array.of(1, 0xff)), Uint8Array.of(2));
  assert.deepEqual(endOf(Uint8Array.of(0xff)), Uint8Array.of());
});

test('bytes are first shown in the format that fits them', () => {
  const namesOf = (bytes, isCut = false) => formatsOf(bytes, isCut).map(([name]) => name).join();
  assert.equal(namesOf(encode('{"a":1}')), 'JSON,Text,Hex');
  assert.equal(namesOf(Uint8Array.of(0, 1)), 'Hex,Text');
  assert.equal(namesOf(encode('你好').subarray(0, 4)), 'Hex,Text');
  assert.equal(namesOf(encode('你好').subarray(0, 4), true), 'Text,Hex');
  assert.match(formatHex(Uint8Array.of(0x41, 0xff)), /^000000 {2}41 ff +A\.$/);
});

test('JSON keeps its digits and its strings', () => {
  assert.equal(formatJson('{"a, b":[9007199254740993,{ }]}'), '{\n  "a, b": [\n    9007199254740993,\n    {}\n  ]\n}');
  assert.equal(formatJson('{"a"'), null);
});

test('a change is visible wherever it is in a long text', () => {
  const { before, after } = excerpts(`${'a'.repeat(3000)}X${'b'.repeat(50)}`, `${'a'.repeat(3000)}Y${'b'.repeat(50)}`);
  assert.match(before, /^⟨2,960 equal characters⟩a{40}Xb{40}⟨10 equal characters⟩$/);
  assert.match(after, /aYb/);
  assert.deepEqual(excerpts('aa', 'aaa'), { before: 'aa', after: 'aaa' });
});

test('a time is typed as it is shown', t => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.parse('2027-07-01T02:00:00Z') });
  for (const time of ['2027-07-01T01:30:05.000Z', '2027-01-31T04:00:00.000Z']) {
    assert.equal(withZone(moment(time)), time);
    assert.equal(withZone(dateAndClock(time)), time);
  }

  assert.equal(withZone(' 2027-01-31 '), '2027-01-31T05:00:00.000Z');
  assert.equal(withZone('2027-01-31T9:00'), '2027-01-31T14:00:00.000Z');
  assert.deepEqual(['2h', '2027-01-31T09:00Z', '17', ''].map(withZone), ['2h', '2027-01-31T09:00Z', '17', '']);
  for (const missing of ['2027-02-30', '2027-03-14 02:30', '25:00']) {
    assert.throws(() => withZone(missing), /exists in America\/New_York/);
  }
});

test('an address keeps its root and any name', () => {
  location.hash = '#/keys?root=%2Fstaging&page=7';
  assert.equal(addressWith({ page: '' }), '#/keys?root=%2Fstaging');
  location.hash = addressOf(['keys', 'a/b?#%']);
  assert.deepEqual(readAddress(), { parts: ['keys', 'a/b?#%'], query: { root: '/staging' } });
});

test('only some errors leave the outcome of a change open', () => {
  const kindOf = (status, body) => RequestError.of(status, typeof body === 'string' ? body : JSON.stringify(body)).kind;
  assert.equal(kindOf(503, { code: 14, message: 'no leader' }), 'noAnswer');
  assert.equal(kindOf(502, '<html>Bad gateway'), 'noAnswer');
  assert.equal(kindOf(409, { code: 10, message: 'changed' }), 'conflict');
  assert.equal(kindOf(400, { code: 3, message: 'etcdserver: user name is empty' }), 'needsUser');
  assert.equal(kindOf(403, 'This page may not use this server.'), 'invalid');
});

test('a reading drops a late answer, and knows when it is outdated', async t => {
  t.mock.timers.enable({ apis: ['Date'], now: 1 });
  const requests = [];
  const reading = new Reading(() => requests[requests.push(Promise.withResolvers()) - 1].promise);
  reading.refresh();
  reading.refresh();
  requests[1].resolve('new');
  requests[0].resolve('old');
  await settle();
  assert.deepEqual([reading.poll().value, reading.isOutdated, requests.length], ['new', false, 2]);

  t.mock.timers.tick(5001);
  assert.deepEqual([reading.poll().poll().isOutdated, requests.length], [true, 3]);
  requests[2].reject(new RequestError('noAnswer', ''));
  await settle();
  assert.deepEqual([reading.value, reading.isOutdated], ['new', true]);

  reading.refresh();
  requests[3].reject(new RequestError('needsUser', ''));
  await settle();
  t.mock.timers.tick(60_000);
  assert.deepEqual([reading.poll().value, requests.length], [undefined, 4]);
});

test('a view that waits says why within five seconds', t => {
  t.mock.timers.enable({ apis: ['Date'], now: 1 });
  const reading = new Reading(() => new Promise(() => {})).poll();
  const textFor = readFailure => describeWait(reading, { readFailure }, 'http://home')?.text;
  assert.equal(textFor('No majority.'), undefined);
  t.mock.timers.tick(500);
  assert.deepEqual([textFor('No majority.'), textFor(null)], ['No majority.', undefined]);
  t.mock.timers.tick(2500);
  assert.match(textFor(null), /^http:\/\/home has not answered for 3 seconds/);
});

test('a member that hangs is replaced, and a slow network replaces none', async t => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const sent = new Map();
  t.mock.method(globalThis, 'fetch', (url, { signal }) => new Promise((resolve, reject) => {
    sent.set(url, value => resolve(Response.json(value)));
    signal.onabort = reject;
  }));
  const readFrom = async member => {
    const state = readState(['http://other']);
    t.mock.timers.tick(2500);
    await settle();
    sent.get(`${member}/ui/state`)(member);
    assert.equal(await state, member);
  };

  const waiting = call('page/ask', {});
  const isEnded = waiting.then(() => false, error => error.kind === 'noAnswer');
  await readFrom('http://home');
  assert.equal(await Promise.race([isEnded, settle('waits')]), 'waits');

  await readFrom('http://other');
  assert.equal(await isEnded, true);
  const next = call('page/ask', {});
  sent.get('http://other/v3/page/ask')({ json: '1' });
  assert.deepEqual(await next, { json: '1' });
});
