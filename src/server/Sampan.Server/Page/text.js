// Numbers, times and names as text.

export const number = (value, digits = 0) => Number(value).toLocaleString('en', { maximumFractionDigits: digits });
export const rate = value => number(value, value < 10 ? 1 : 0);
export const clock = time => new Date(time).toLocaleTimeString('en-GB');
export const counted = text => BigInt(text ?? 0).toLocaleString('en'); // 64-bit numbers are strings in JSON
export const hexId = text => BigInt.asUintN(64, BigInt(text)).toString(16);
export const list = names => new Intl.ListFormat('en').format(names);
export const plural = (count, noun) => `${number(count)} ${noun}${Number(count) === 1 ? '' : 's'}`;

export function bytes(value) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(value, 1)) / 10));
  const scaled = value / 1024 ** unit;
  return `${number(scaled, unit > 0 && scaled < 100 ? 1 : 0)} ${units[unit]}`;
}

export function seconds(value) {
  if (value === Infinity) {
    return 'many seconds'; // above the last limit of a histogram
  }

  if (value < 1) {
    return `${number(value * 1000)} ms`;
  }

  if (value < 120) {
    return `${number(value, value < 10 ? 1 : 0)} s`;
  }

  const [, size, unit] = [[7200, 60, 'min'], [172_800, 3600, 'h'], [Infinity, 86_400, 'days']]
    .find(([limit]) => value < limit);
  return `${number(Math.floor(value / size))} ${unit}`;
}

// Returns a time in the browser's zone, with its date unless that is today.
export function moment(time) {
  const date = new Date(time);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? clock(date) : date.toLocaleString('sv-SE');
}

// Inserts line ends into JSON. Numbers keep all their digits, which JSON.parse would round. Returns null if it is none.
export function formatJson(text) {
  try {
    if (!/^\s*[[{]/.test(text) || !JSON.parse(text)) {
      return null;
    }
  } catch {
    return null;
  }

  let depth = 0;
  const newLine = change => `\n${'  '.repeat(depth += change)}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|[[{]\s*[\]}]|[[{\]},:]|\s+/g, token => {
    switch (token) {
      case ':':
        return ': ';
      case ',':
        return `,${newLine(0)}`;
      case '[':
      case '{':
        return token + newLine(1);
      case ']':
      case '}':
        return newLine(-1) + token;
      default:
        return token.startsWith('"') ? token : token.replace(/\s/g, '');
    }
  });
}
