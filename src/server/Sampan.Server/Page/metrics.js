// Reads the metrics of a member, and compares them with earlier ones.

export const minuteMs = 60_000;
const parseNumber = text => Number(text.replace('Inf', 'Infinity'));
export const total = (items, valueOf) => items.reduce((sum, one) => sum + valueOf(one), 0);

function parseMetrics(text) {
  const samples = [];
  for (const line of text.split('\n')) {
    const match = /^([a-z_]+)(?:\{(.*)\})? (\S+)$/is.exec(line);
    if (match) {
      const labels = Object.fromEntries([...(match[2] ?? '').matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)]
        .map(([, name, value]) => [name, value.replace(/\\(.)/g, '$1')]));
      samples.push({ name: match[1], labels, value: parseNumber(match[3]) });
    }
  }

  return samples;
}

const isOfKeys = labels => labels.grpc_service === 'etcdserverpb.KV';

// Returns the counts of a histogram by their upper limits, in order. Those of several methods are added.
function bucketsOf(samples) {
  const counts = new Map();
  for (const { labels, value } of samples) {
    const limit = parseNumber(labels.le);
    counts.set(limit, (counts.get(limit) ?? 0) + value);
  }

  return counts;
}

// Returns what the page shows of a member's metrics.
export function digest(text) {
  const samples = parseMetrics(text);
  const all = name => samples.filter(one => one.name === name);
  const value = name => samples.find(one => one.name === name)?.value ?? 0;
  const sum = (name, accepts = () => true) => total(all(name).filter(one => accepts(one.labels)), one => one.value);
  const ofRegions = kind => sum('sampan_regions_requests_total', labels => Object.values(labels).includes(kind));
  const calls = accepts => sum('grpc_server_handled_total', accepts);
  const succeeded = methods => calls(labels => labels.grpc_code === 'OK' && methods.includes(labels.grpc_method));
  const failures = ['Unavailable', 'DeadlineExceeded', 'ResourceExhausted', 'Internal', 'Unknown', 'DataLoss'];
  return {
    id: all('etcd_server_id')[0]?.labels.server_id,
    version: all('sampan_version')[0]?.labels.sampan_version,
    hasLeader: value('etcd_server_has_leader') === 1,
    isLeader: value('etcd_server_is_leader') === 1,
    commit: value('etcd_server_proposals_committed_total'),
    applied: value('etcd_server_proposals_applied_total'),
    logEntries: value('sampan_log_last_index') - value('sampan_log_first_index') + 1,
    term: value('sampan_raft_term'),
    revision: value('etcd_debugging_mvcc_current_revision'),
    size: value('etcd_mvcc_db_total_size_in_bytes'),
    quota: value('etcd_server_quota_backend_bytes'),
    leases: value('sampan_leases'),
    regions: value('sampan_regions'),
    regionWarnings: value('sampan_regions_warnings'),
    messages: sum('sampan_queue_topic_messages'),
    lag: sum('sampan_queue_consumer_lag'),
    watchers: value('etcd_debugging_mvcc_watcher_total'),
    slowWatchers: value('etcd_debugging_mvcc_slow_watcher_total'),
    memory: value('process_resident_memory_bytes'),
    startedAt: value('process_start_time_seconds'),
    peers: new Map(all('etcd_network_active_peers').map(one => [one.labels.Remote, one.value === 1])),
    syncs: bucketsOf(all('etcd_disk_wal_fsync_duration_seconds_bucket')),
    times: bucketsOf(all('grpc_server_handling_seconds_bucket').filter(one => isOfKeys(one.labels))),
    writes: succeeded(['Put', 'DeleteRange', 'Txn']) + ofRegions('write'),
    reads: succeeded(['Range']) + ofRegions('read'),
    failures: calls(labels => isOfKeys(labels) && failures.includes(labels.grpc_code)),
  };
}

// Returns the oldest sample of a member within this time, or null if there is only the newest one.
function earlier(member, ms) {
  const newest = member.history.at(-1);
  const found = member.history.find(one => newest.at - one.at <= ms);
  return found && found !== newest ? found : null;
}

export function growth(member, name, ms) {
  const before = earlier(member, ms);
  return before ? member.now[name] - before[name] : 0;
}

// Returns a time that 99 % of the calls in the last minute did not exceed, or null if there were none.
export function slowest(members, name) {
  const counts = new Map();
  for (const member of members) {
    const before = earlier(member, minuteMs)?.[name] ?? member.now[name];
    member.now[name].forEach((count, limit) => {
      counts.set(limit, (counts.get(limit) ?? 0) + count - (before.get(limit) ?? 0));
    });
  }

  const all = counts.get(Infinity) ?? 0;
  return all > 0 ? [...counts].find(([, count]) => count >= all * 0.99)[0] : null;
}
