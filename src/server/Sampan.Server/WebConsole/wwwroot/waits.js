// Says why a view has no answer yet. A member holds a request for seven seconds while it waits for a leader.

const usualMs = 400;
const lateSeconds = 3;

/**
 * Returns null while the wait is not worth a word. The request continues, because a slow network can be its cause.
 * @param {{ waitedMs: number, value?: unknown }} reading
 * @param {ClusterState | undefined} state
 * @param {string} member The URL to which the request was sent.
 * @returns {{ level: Level, text: string } | null}
 */
export function describeWait({ waitedMs, value }, state, member) {
  if (waitedMs >= usualMs && state?.readFailure) {
    return { level: 'bad', text: state.readFailure };
  }

  // A view with content is marked as outdated instead.
  if (waitedMs >= lateSeconds * 1000 && value === undefined) {
    return { level: 'warn', text: `${member} has not answered for ${lateSeconds} seconds. The console keeps waiting.` };
  }

  return null;
}
