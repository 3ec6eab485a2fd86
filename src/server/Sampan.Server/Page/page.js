// The page of a cluster. It reads /metrics and /health of each member, and keys and leases by the JSON API. It changes
// only alarms, requests for sagas, dead letters and the offsets of consumer groups.

import { page, pollMs, readMember, readMembers } from './members.js';
import { show } from './state.js';
import { pollAlarms } from './alarms.js';
import './keys.js';
import './leases.js';
import './messages.js';
import './services.js';
import { pollProblems } from './problems.js';
import { showQueue } from './queue.js';
import { pollRegions } from './regions.js';

async function poll() {
  if (document.hidden) {
    return;
  }

  if (page.members.size === 0) {
    await readMembers().catch(({ message }) => {
      const isRefused = message.includes('--cors');
      page.failure = isRefused ? `${message}. Or open this page at a client URL of a member.` : message;
    });
  }

  // A member that does not answer must not delay the others.
  const answers = [
    readMembers().catch(() => {}), ...[...page.members.values()].map(readMember), pollAlarms(), pollProblems()];
  await Promise.race([Promise.all(answers), new Promise(resolve => setTimeout(resolve, pollMs / 2))]);
  show();
  showQueue();
  pollRegions();
}

document.addEventListener('securitypolicyviolation', event => {
  page.blocked.add(event.blockedURI.replace(/^(https?:..[^/]+).*$/, '$1'));
});

document.addEventListener('visibilitychange', poll);
setInterval(poll, pollMs);
poll();
