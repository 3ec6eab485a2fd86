// The members of the cluster, and requests to them.

import { hexId } from './text.js';
import { digest, minuteMs } from './metrics.js';

export const pollMs = 2000;
const requestMs = 5000;
export const historyMs = 5 * minuteMs;
const probePolls = 15;

// Status codes of gRPC.
const permissionDenied = 7;
const unimplemented = 12;
const unauthenticated = 16;

export const page = {
  members: new Map(), // by ID, as hexadecimal text
  home: null, // the ID of the member that serves this page
  isRead: false, // whether the members have been asked
  answeredAt: 0,
  title: '',
  failure: null, // why the members could not be read
  blocked: new Set(), // addresses that the security policy of this page does not contain
  margin: '', // how many more members may fail, as a sentence
  alarms: { rows: [], total: 0, unknown: 'The alarms have not been read yet.' },
  token: sessionStorage.getItem('token'),
  user: sessionStorage.getItem('user'),
};

const natural = { numeric: true };

export async function get(url, headers = {}) {
  const response = await fetch(url, { cache: 'no-store', headers, signal: AbortSignal.timeout(requestMs) });
  return response.text();
}

// Calls the member that serves this page or, if it does not answer, another one.
export async function call(path, request) {
  const home = page.members.get(page.home);
  const other = [...page.members.values()].find(one => isWell(one) && !one.isRelayed);
  const base = !home || isWell(home) || !other ? location.origin : other.url;
  const headers = { 'Content-Type': 'application/json' };
  if (page.token) {
    headers.Authorization = page.token;
  }

  let response;
  try {
    response = await fetch(`${base}/v3/${path}`, {
      method: 'POST', headers, body: JSON.stringify(request), signal: AbortSignal.timeout(7 * requestMs),
    });
  } catch {
    throw new Error(`${base} does not answer.`);
  }

  const text = await response.text();
  if (response.ok) {
    return { ...JSON.parse(text), base };
  }

  // The server refuses requests of unknown pages with plain text.
  const { message, code } = text.startsWith('{') ? JSON.parse(text) : { message: text.trim() };
  throw Object.assign(new Error(message), {
    needsUser: code === unauthenticated || /user name is empty|invalid auth token/.test(message),
    isDenied: code === permissionDenied,
    isMissing: code === unimplemented,
  });
}

export async function readMembers() {
  const answer = await call('cluster/member/list', {});
  if (answer.base === location.origin) {
    page.home = hexId(answer.header.member_id);
  }

  const known = page.members;
  page.members = new Map();
  for (const one of (answer.members ?? []).sort((a, b) => (a.name ?? '').localeCompare(b.name ?? '', 'en', natural))) {
    const id = hexId(one.ID);
    const member = known.get(id) ?? { id, history: [], now: null, failures: 0, reason: '' };
    member.name = one.name || id;
    member.isLearner = one.isLearner === true;
    member.urls = id === page.home ? [location.origin] : one.clientURLs ?? [];
    page.members.set(id, member);
  }
}

export async function readMember(member) {
  if (member.isBusy) {
    return;
  }

  member.isBusy = true;
  let reason = member.urls.length > 0 ? '' : 'It has never started.';

  // The member that serves this page asks the others, unless it has failed to and they answer this browser.
  const relay = `${location.origin}/ui/members/${member.id}`;
  const urls = member.id === page.home || member.urls.length === 0 ? member.urls
    : member.urls.includes(member.url) ? [...member.urls, relay]
    : [relay, ...member.urls];
  for (const url of urls) {
    try {
      const metrics = digest(await get(`${url}/metrics`));
      const now = { ...metrics, at: Date.now(), health: JSON.parse(await get(`${url}/health`)).reason };
      if (now.id === member.id) {
        const isSameRun = member.now?.startedAt === now.startedAt;
        const history = isSameRun ? member.history.filter(one => now.at - one.at < historyMs) : [];
        Object.assign(member, { now, url, history: [...history, now], failures: 0, reason: '', isBusy: false });
        member.isRelayed = url === relay;
        return;
      }

      reason = url === relay ? reason : `Another server answers at ${url}.`;
    } catch {
      reason = url === relay ? reason : member.failures % probePolls === 0 ? await reasonOf(url) : member.reason;
    }
  }

  Object.assign(member, { failures: member.failures + 1, reason, isBusy: false });
}

// Returns why a page cannot read the answers of a server, as far as the browser says; empty if the server is down.
async function reasonOf(url) {
  if (page.blocked.has(url)) {
    return 'Its address is new: reload this page.';
  }

  if (location.protocol === 'https:' && url.startsWith('http:')) {
    return 'Browsers do not let a page with https:// read http:// addresses.';
  }

  try {
    // A page may send such a request to each server, but not read the answer.
    await fetch(`${url}/version`, { mode: 'no-cors', signal: AbortSignal.timeout(requestMs) });
    return url === location.origin ? '' : 'It does not allow this page: start it with --enable-ui.';
  } catch {
    return '';
  }
}

// One lost request is no failure. It would only make the page flicker.
export const isWell = member => member.now !== null && member.failures < 2;

// Whether neither this browser nor another member reaches it.
export const isDown = member => !isWell(member)
  && ![...page.members.values()].some(other => isWell(other) && other.now.peers.get(member.id));

export const findLeader = () => [...page.members.values()].filter(member => isWell(member) && member.now.isLeader)
  .reduce((one, other) => one && one.now.term > other.now.term ? one : other, null);

// Returns by how many entries a member lags. The metrics of two members are never of the same time, so a member counts
// as up to date if it has what the leader had shortly before.
export function lagOf(member) {
  const leader = findLeader();
  const before = leader?.history.findLast(one => one.at < member.now.at - pollMs / 2);
  return before && leader !== member && member.now.applied < before.commit
    ? leader.now.commit - member.now.applied
    : 0;
}
