// Converts keys and values, which are any bytes, to text and back.

export const toBase64 = raw => btoa(Array.from(raw, one => String.fromCharCode(one)).join(''));

// Ten times as fast as Uint8Array.from, because lists can have 10 MB.
export function fromBase64(text) {
  const characters = atob(text ?? '');
  const raw = new Uint8Array(characters.length);
  for (let at = 0; at < raw.length; at++) {
    raw[at] = characters.charCodeAt(at);
  }

  return raw;
}

// Returns the text of bytes, or null if they are no text.
export function textOf(raw) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(raw);
    return /[\x00-\x08\x0e-\x1f\x7f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

const hexOf = byte => byte.toString(16).padStart(2, '0');

// Keys are one line of visible text. Other bytes are shown as \xNN, which the search accepts too.
export function nameOf(key) {
  const text = textOf(key);
  const isVisible = one => one > 0x1f && one < 0x7f && one !== 0x5c;
  return text !== null && !/[\p{C}\p{Zl}\p{Zp}\\]/u.test(text)
    ? text
    : Array.from(key, one => isVisible(one) ? String.fromCharCode(one) : `\\x${hexOf(one)}`).join('');
}

export function keyOf(name) {
  const parts = name.split(/\\x([0-9a-f]{2})/i);
  return Uint8Array.from(parts.flatMap(
    (part, at) => at % 2 === 1 ? [parseInt(part, 16)] : [...new TextEncoder().encode(part)]));
}

// Returns the first key after all keys with this prefix; one zero byte if there is none.
export function endOf(prefix) {
  const last = prefix.findLastIndex(one => one < 0xff);
  return last < 0 ? Uint8Array.of(0) : Uint8Array.from([...prefix.slice(0, last), prefix[last] + 1]);
}

export function formatHex(raw) {
  const lines = [];
  for (let at = 0; at < raw.length; at += 8) {
    const part = [...raw.subarray(at, at + 8)];
    const text = part.map(one => one > 0x1f && one < 0x7f ? String.fromCharCode(one) : '.').join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${part.map(hexOf).join(' ').padEnd(23)}  ${text}`);
  }

  return lines.join('\n');
}
