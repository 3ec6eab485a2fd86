// Signs a user in and out. The token stays in this tab, also after a reload.

import { find, update } from './elements.js';
import { call, page } from './members.js';

function keep(user, token) {
  Object.assign(page, { user, token });
  sessionStorage.clear();
  if (token) {
    sessionStorage.setItem('user', user);
    sessionStorage.setItem('token', token);
  }
}

export function askForUser() {
  if (find('sign-in').hidden) {
    find('sign-in').hidden = false;
    find('sign-in-form').elements.user.value = page.user ?? '';
    if (!document.activeElement.matches('input, textarea')) {
      find('sign-in-form').elements.user.focus();
    }
  }
}

// A reload removes everything that the user has seen.
export function signOut() {
  keep(null, null);
  location.reload();
}

find('sign-in-form').onsubmit = async event => {
  event.preventDefault();
  const { user, password } = event.target.elements;
  try {
    page.token = null;
    const { token } = await call('auth/authenticate', { name: user.value.trim(), password: password.value });
    keep(user.value.trim(), token);
    password.value = '';
    update(find('sign-in-error'));
    find('sign-in').hidden = true;
    dispatchEvent(new Event('changed'));
  } catch ({ message }) {
    update(find('sign-in-error'), /authentication failed/.test(message) ? 'The user or password is wrong.' : message);
  }
};
