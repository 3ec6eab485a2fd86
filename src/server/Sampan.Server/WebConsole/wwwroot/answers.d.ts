// The answers of a member, by the names of its views. Revisions and offsets are text, because they have 64 bits.

type Content = Node | string | number | false | null | undefined | Content[];
type Fields = Record<string, string | number | null | undefined>;
type Query = Record<string, string | undefined>;
type Level = 'good' | 'warn' | 'bad' | 'busy' | 'plain';
type Column<Row> = [name: string, contentOf: (row: Row) => Content, kind?: 'wide' | 'end' | 'name'];

/** One page of a list. A list that cannot be counted has only `next`. */
interface Page<Row> {
  rows: Row[];
  next?: string | null;
  previous?: string | null;
  first?: number;
  total?: number;
}

/** The beginning of some bytes, and the number of all. */
interface Bytes { base64: string; size: number }

interface ClusterState {
  level: Level;
  headline: string;
  detail: string;
  readFailure: string | null;
  problems: { level: Level; text: string; advice: string }[];
  hasRegions: boolean;
  version: string;
  members: MemberState[];
  figures: {
    isPartial: boolean; writes: number[]; reads: number[]; messages: number[]; lag: number[];
    watchers: number; failures: number; answerSeconds: number | null;
  };
  group: {
    term: string; commitIndex: string; revision: string; sizeBytes: number; quotaBytes: number | null; leases: number;
  } | null;
}

interface MemberState {
  id: string; name: string; urls: string[]; isSelf: boolean; role: string; isUpToDate: boolean | null;
  version: string | null; syncSeconds: number | null; memoryBytes: number | null; uptimeSeconds: number | null;
}

interface Regions extends Page<Region> {
  bytes?: number;
  members?: { name: string; isDraining: boolean; leads: number | null; has: number }[];
  decisions?: {
    time: string; region: string; text: string; reason: string; failure: string | null; seconds: number | null;
  }[];
  pausedUntil?: string | null;
  warnings?: string[];
}

interface Region {
  name: string; keys: string; bytes: number | null; leader: string | null; voters: string; learners: string;
  rate: number | null; change: string;
}

interface Cause { name: string; text: string; link: string; remedy: string | null }

interface AlarmActions {
  count: number; revision: string; mayAcknowledge: boolean; mayEnd: boolean;
  acknowledgement: { by: string; note: string } | null;
}

interface Alarm extends AlarmActions { name: string; link: string; causes: Cause[] }

interface SagaRow {
  name: string; id: string; tenant: string | null; state: string; isOpen: boolean; step: string | null;
  problem: string | null; at: string | null;
}

interface SagaRequest { action: string; call: string; by: string; at: string; reason: string; isRefused: boolean }

interface SagaEntry {
  name: string; kind: string; text: string; ms?: number; failures?: number; error?: string | null; by?: string | null;
  result?: string | null;
}

interface Saga extends SagaRow {
  revision: string; mayChange: boolean; uuid: string | null; started: string | null;
  owner: string | null; input: string | null; timeline: SagaEntry[]; request: SagaRequest | null;
  operator: SagaRequest | null; actions: string[]; needsResult: boolean; waitsFor: string | null;
  signals: { step: string; by: string | null; refusal: string | null }[];
}

interface Topic {
  name: string; isDead: boolean; partitions: number; messages: number | null; bytes: number | null;
  mayRead: boolean; mayDelete: boolean; mayRetry: boolean;
}

interface Message {
  partition: number; offset: string; damage: string | null; id: string; time: string | null;
  key: Bytes | null; value: Bytes | null; error: string | null;
  headers: { number: number; name: Bytes; value: Bytes | null }[]; headerCount: number;
}

interface ConsumerGroup { name: string; topic: string; members: number; lag: number | null }

/** A value of a document. Its text is null if the value is. */
interface Setting { text: string | null; isSecret: boolean }
interface SettingChange { name: string; before: Setting | null; after: Setting | null }
interface Changes { rows: SettingChange[]; total: number }
interface Rollout { release: number; text: string; percent: number; labels: string }

interface DocumentRow {
  release: number; author: string; time: string | null; rollout: Rollout | null; instances: number; rejections: number;
}

interface DocumentState extends DocumentRow {
  revision: string; canRollBack: boolean; mayChange: boolean; users: number; reason: string | null;
  values: Page<{ name: string; value: Setting }>;
}

interface DocumentText { base: number; revision: string; text: string }
interface EditConflict extends DocumentText { author: string; changes: Changes }
interface MovedSecret { name: string; from: string; item: string; place: string }
interface SecretReader { name: string; fingerprint: string; publicKey: string }
interface MovedSecrets { secrets: MovedSecret[]; readers: SecretReader[]; valueBytesMax: number }
interface Weight { service: string; kind: string; name: string; weight: number | null; revision: string }

interface Instance {
  service: string; name: string; state: string; isDisabled: boolean; getsRequests: boolean; isOnly: boolean;
  zone: string; weight: number; share: string; whenEnabled: string; mayChange: boolean; revision: string;
  ofInstance: Weight; ofVersion: Weight | null;
}

interface Trigger {
  scheduler: string; job: string; trigger: string | null; revision: string; state: string | null;
  isUndeclared: boolean; next: string | null; running: string[]; mayChange: boolean;
}

interface JobRun {
  id: string; trigger: string; tenant: string | null; started: string; instance: string; milliseconds: number | null;
  outcome: string; error: string | null; trace: string | null; data: string | null; repeatedBy: string | null;
  canRepeat: boolean;
}

interface Quota { name: string; rules: string; use: string; partitions: number; hasMore: boolean }

interface Views {
  'alarms/list': Page<Alarm>;
  'alarms/show': Page<Cause> & AlarmActions;
  'config/instances': Page<{
    service: string; name: string; labels: string; release: number; rejected: number | null; reason: string;
  }>;
  'config/list': Page<DocumentRow & { name: string }> & { mayCreate: boolean };
  'config/preview': { conflict: EditConflict } | { conflict?: undefined; moved: MovedSecrets }
    | { conflict?: undefined; moved?: undefined; changes: Changes; risk: string | null };
  'config/release': { mayReturn: boolean; from: number; changes: Page<SettingChange> };
  'config/releases': Page<{ number: number; author: string; time: string; note: string }>;
  'config/rollback-plan': { revision: string; target: number; changes: Changes; risk: string | null };
  'config/selection': Page<{ service: string; name: string; labels: string; isSelected: boolean | null }>
    & { selected: number; total: number };
  'config/show': DocumentState;
  'config/text': DocumentText;
  'config/values': DocumentState['values'];
  'groups/list': Page<ConsumerGroup>;
  'groups/reset-plan': {
    time: string | null; skipped: number; repeated: number; members: number; offsets: string; revision: string;
  };
  'groups/show': Page<{ number: number; consumer: string; lag: number; ageSeconds: number | null }>
    & { mayReset: boolean };
  'jobs/list': Page<Trigger & { exists: boolean; lastRun: JobRun | null; failures: number }>;
  'jobs/show': { exists: boolean; mayChange: boolean; triggers: Page<Trigger>; runs: JobRun[] };
  'locks/list': Page<{ name: string; holder: string; token: string; waiting: string }>;
  'messages/list': Page<Message> & { isNewestFirst?: boolean; unread?: number };
  'messages/read': { base64: string };
  'quotas/list': Page<Quota>;
  'quotas/show': Quota & { busiest: Page<{ name: string; used: number }> };
  'regions/list': Regions;
  'sagas/count': { rows: { name: string; open: number; finished: number }[] };
  'sagas/list': Page<SagaRow>;
  'sagas/show': Saga;
  'services/list': Page<Instance>;
  'services/weights': Page<Weight & { mayChange: boolean }>;
  'tenants/interrupted': { problem: { level: Level; text: string } | null };
  'tenants/list': Page<{
    name: string; map: string; document: string; server: string; state: string; level: Level; detail: string | null;
    isTenant: boolean;
  }> & { hasMoves: boolean };
  'topics/list': Page<Topic>;
  'user/ranges': Page<{ start: string; end: string | null; kind: 'prefix' | 'key' | 'range' }>;
}

/** A key of either kind, as the JSON API has it. That API omits empty values and zeros. */
interface StoredKey {
  key: string; value?: string; revision?: string; mod_revision?: string; create_revision?: string; version?: string;
  lease?: string; expires_at_ms?: string;
}

/** The answers of the JSON API, by their paths. */
interface Calls {
  'kv/range': { kvs?: StoredKey[]; count?: string };
  'lease/leases': { leases?: { ID: string }[] };
  'lease/timetolive': { ID: string; TTL?: string; grantedTTL?: string; keys?: string[] };
  'page/ask': { json: string };
  'page/kv/get': { found?: StoredKey };
  'page/kv/scan': { found?: StoredKey[]; next?: string };
  'page/sign-in': { token: string };
  'page/sign-out': {};
}
