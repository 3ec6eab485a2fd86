// The console of a cluster. This file reads the state of the members, and shows its summary beside each view.

import { addressOf, readAddress } from './address.js';
import { pollAlarms } from './alarms.js';
import { find, h, update } from './elements.js';
import { isWell, page, pollMs, readMember, readMembers } from './members.js';
import { button } from './parts.js';
import { findProblems, pollProblems } from './problems.js';
import { refresh, show } from './router.js';
import { clock, plural, seconds } from './text.js';
import { askForUser, signOut } from './users.js';

const oldMs = 10_000;

async function readCluster() {
  if (page.members.size === 0) {
    await readMembers().catch(({ message }) => {
      const isRefused = message.includes('--cors');
      page.failure = isRefused ? `${message}. Or open the console at a client URL of a member.` : message;
    });
  }

  // A member that does not answer must not delay the others.
  const answers = [
    readMembers().catch(() => {}), ...[...page.members.values()].map(readMember), pollAlarms(), pollProblems()];
  await Promise.race([Promise.all(answers), new Promise(resolve => setTimeout(resolve, pollMs / 2))]);
  page.answeredAt = Math.max(0, ...[...page.members.values()].map(member => member.now?.at ?? 0));
  page.isRead = true;
}

function summarize() {
  const problems = findProblems().filter(problem => problem.level !== 'note');
  const counts = [[problems.length, 'problem'], [page.alarms.total, 'alarm']].filter(([count]) => count > 0);
  if (counts.length === 0) {
    return page.alarms.unknown ? { level: 'plain', text: 'Alarms unknown' } : { level: 'good', text: 'No problems' };
  }

  const isBad = problems.some(one => one.level === 'bad') || page.alarms.rows.some(one => !one.acknowledgement);
  return { level: isBad ? 'bad' : 'warn', text: counts.map(([count, noun]) => plural(count, noun)).join(', ') };
}

function showSummary() {
  const { level, text } = summarize();
  const age = Date.now() - page.answeredAt;
  const version = [...page.members.values()].find(isWell)?.now.version;
  const { root } = readAddress().query;
  update(find('summary'),
    h('a', { href: addressOf([]), class: `badge ${level}` }, text),
    page.answeredAt > 0 && age > oldMs
      && h('p', { id: 'age', class: 'error' }, `Data of ${clock(page.answeredAt)}, ${seconds(age / 1000)} old`),
    root && h('p', {}, `Root ${root}`),
    page.user && h('p', { id: 'user' }, `Signed in as ${page.user} `, button('Sign out', signOut)),
    version && h('p', { class: 'version' }, `Sampan ${version}`));
  document.title = [level !== 'good' && text, page.title, 'Sampan'].filter(Boolean).join(' – ');
}

async function poll() {
  if (!document.hidden) {
    await readCluster();
    showSummary();
    refresh();
  }
}

async function showAgain() {
  await Promise.race([pollAlarms(), new Promise(resolve => setTimeout(resolve, pollMs / 2))]);
  await show();
  showSummary();
}

document.addEventListener('securitypolicyviolation', event => {
  page.blocked.add(event.blockedURI.replace(/^(https?:..[^/]+).*$/, '$1'));
});
document.addEventListener('visibilitychange', poll);
addEventListener('changed', showAgain);
addEventListener('refused', event => event.detail.needsUser && askForUser());
addEventListener('hashchange', async () => {
  find('dialog').close();
  await show();
  showSummary();
});
find('skip').onclick = () => find('view').querySelector('h1')?.focus();
setInterval(poll, pollMs);
show();
readCluster().then(showAgain);
