// The addresses of views. They follow the # of the page, so that each thing can be linked and bookmarked.

/** @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** @returns {{ parts: string[], query: Query }} */
export function readAddress() {
  const [, path = '', search] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return { parts: path.split('/').filter(Boolean).map(decode), query: Object.fromEntries(new URLSearchParams(search)) };
}

/** Returns the prefix of the application's keys. */
export const readRoot = () => readAddress().query.root || '/sampan';

/**
 * Returns the address of a view. All links keep the root.
 * @param {(string | number)[]} parts
 * @param {Query} query
 */
export function addressOf(parts, query = {}) {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries({ root: readAddress().query.root, ...query })) {
    if (value) {
      search.set(name, value);
    }
  }

  search.sort();
  return `#/${parts.map(encodeURIComponent).join('/')}${search.size > 0 ? `?${search}` : ''}`;
}

/**
 * Returns an address that the member has sent, such as that of an alarm's cause.
 * @param {string} link
 */
export function addressFrom(link) {
  const { root } = readAddress().query;
  return root ? `#${link}${link.includes('?') ? '&' : '?'}root=${encodeURIComponent(root)}` : `#${link}`;
}

/**
 * Returns the address of this view with other parameters.
 * @param {Query} changes
 */
export function addressWith(changes) {
  const { parts, query } = readAddress();
  return addressOf(parts, { ...query, ...changes });
}
