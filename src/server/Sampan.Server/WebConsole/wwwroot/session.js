// The user who has signed in. The token stays in this tab, also after a reload.

export const session = {
  get user() {
    return sessionStorage.getItem('user');
  },

  get token() {
    return sessionStorage.getItem('token');
  },

  /**
   * @param {string} user
   * @param {string} token
   */
  begin(user, token) {
    sessionStorage.setItem('user', user);
    sessionStorage.setItem('token', token);
  },

  end() {
    sessionStorage.clear();
  },
};
