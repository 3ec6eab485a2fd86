// The addresses of views. They follow the # of the page, so that each thing can be linked and bookmarked.

function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function readAddress() {
  const [, path, search] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash);
  return { parts: path.split('/').filter(Boolean).map(decode), query: Object.fromEntries(new URLSearchParams(search)) };
}

// Applications can keep their keys below another root than /sampan. All links keep it.
export function addressOf(parts, query = {}) {
  const given = Object.entries({ root: readAddress().query.root, ...query }).filter(([, value]) => value);
  return `#/${parts.map(encodeURIComponent).join('/')}${given.length > 0 ? `?${new URLSearchParams(given)}` : ''}`;
}

// Returns an address that the member has sent, such as that of an alarm's cause.
export function addressFrom(link) {
  const { root } = readAddress().query;
  return root ? `#${link}${link.includes('?') ? '&' : '?'}root=${encodeURIComponent(root)}` : `#${link}`;
}

// Returns the address of this view with other parameters.
export function addressWith(changes) {
  const { parts, query } = readAddress();
  return addressOf(parts, { ...query, ...changes });
}
