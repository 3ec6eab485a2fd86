// Shows and reads times. Both use the time zone of the browser, so a user can type what the console has shown.

/** Returns the name of that zone. */
export const zoneName = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @param {string | number | Date} time */
export const dateAndClock = time => new Date(time).toLocaleString('sv-SE');

/** @param {string | number | Date} time */
export const clock = time => new Date(time).toLocaleTimeString('sv-SE');

/**
 * Returns a time, with its date unless that is today.
 * @param {string | number} time
 */
export const moment = time =>
  new Date(time).toDateString() === new Date().toDateString() ? clock(time) : dateAndClock(time);

/**
 * Adds the zone to a date, a time of today, or both. Other texts stay as they are, such as 2h or a time with a zone.
 * @param {string} typed
 */
export function withZone(typed) {
  const text = typed.trim();
  const [, date, time] = /^(\d{4}-\d\d-\d\d)?[ T]?(\d\d?:\d\d(?::\d\d)?)?$/.exec(text) ?? [];
  if (!date && !time) {
    return text;
  }

  const [hours, minutes, secs = '00'] = (time ?? '00:00').split(':');
  const wanted = `${date ?? dateAndClock(new Date()).split(' ')[0]} ${hours.padStart(2, '0')}:${minutes}:${secs}`;
  const found = new Date(wanted.replace(' ', 'T'));

  // Date would turn February 30 into a day of March, and an hour that summer time skips into the next one.
  if (dateAndClock(found) !== wanted) {
    throw new Error(`The time is '${text}'; it must be a time that exists in ${zoneName()}.`);
  }

  return found.toISOString();
}
