// Signs a user in and out.

import { call } from './connection.js';
import { find, onSubmit, update } from './elements.js';
import { explain } from './errors.js';
import { session } from './session.js';

/** @param {string} name */
const findField = name => /** @type {HTMLInputElement} */ (find('sign-in').querySelector(`[name=${name}]`));

export function askForUser() {
  if (!find('sign-in').hidden) {
    return;
  }

  find('sign-in').hidden = false;
  findField('user').value = session.user ?? '';
  if (!document.activeElement?.matches('input, textarea')) {
    findField('user').focus();
  }
}

export const signIn = onSubmit(async ({ user, password }) => {
  const before = session.user;
  try {
    const { token } = await call('page/sign-in', { name: user.trim(), password });
    session.begin(user.trim(), token);
  } catch (error) {
    const reason = explain(error);
    update(find('sign-in-error'), /authentication failed/.test(reason) ? 'The user or password is wrong.' : reason);
    return;
  }

  findField('password').value = '';
  update(find('sign-in-error'));
  find('sign-in').hidden = true;
  if (before !== session.user) {
    dispatchEvent(new Event('other-user'));
  }

  dispatchEvent(new Event('state'));
});

/** Removes everything that the user has seen at once, and then ends the token. */
export async function signOut() {
  const { token } = session;
  session.end();
  dispatchEvent(new Event('other-user'));
  dispatchEvent(new Event('state'));
  askForUser();
  update(find('sign-in-error'), 'Signing out …');
  try {
    await call('page/sign-out', { token });
    update(find('sign-in-error'), 'You have signed out.');
  } catch (error) {
    update(find('sign-in-error'), 'This browser has forgotten your sign-in, but the cluster could not end it. '
      + `${explain(error)} The sign-in expires within 12 hours, or with a new password.`);
  }
}
