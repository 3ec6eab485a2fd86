using System.Globalization;
using System.Text;
using Sampan.Base;
using Sampan.Earlier;
using Sampan.Mvcc;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>
/// Copies the alarms of sagas from the key-value store, and raises an alarm when sagas are open, but no instance of
/// their program runs. For one term of the leader.
/// </summary>
/// <param name="keys">The keys of alarms.</param>
/// <param name="readKeys">Returns a view of the etcd keys, which the checks dispose.</param>
/// <param name="storage">The key-value store.</param>
/// <param name="time">The clock.</param>
internal sealed class SagaChecks(
    AlarmKeys keys, Func<CancellationToken, Task<MvccView>> readKeys, ISagaStorage storage, TimeProvider time)
    : IAlarmChecks
{
    // Each name costs a few searches, however many sagas it has.
    private const int NamesMax = 10_000;

    // People are told after about a minute: the checks need up to 4 seconds, and another message can delay this one.
    private static readonly TimeSpan _absence = TimeSpan.FromSeconds(55);

    private readonly byte[] _sagas = Encoding.UTF8.GetBytes(SagaKeys.SagasOf(keys.Root));
    private readonly Dictionary<string, SagaAlarmReader> _readers = new(StringComparer.Ordinal);

    // The names whose sagas wait for an instance, with the time at which this leader noticed it.
    private Dictionary<string, long> _waitingSince = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        var now = time.GetTimestamp();
        using var view = await readKeys(cancellation).ConfigureAwait(false);
        var changes = new List<KeyValuePair<string, string>>();
        var waiting = new Dictionary<string, long>(StringComparer.Ordinal);
        var unknown = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in FindNames(view))
        {
            if (await ReadAsync(view, name, cancellation).ConfigureAwait(false) is not { } found)
            {
                unknown.Add(name);
                continue;
            }

            changes.AddRange(found.Items is { } items ? Compare(view, name, items, stored) : []);
            if (found.Abandoned > 0)
            {
                waiting[name] = found.Abandoned;
            }
        }

        _waitingSince = waiting.Keys.Concat(unknown.Where(_waitingSince.ContainsKey))
            .ToDictionary(name => name, name => _waitingSince.GetValueOrDefault(name, now), StringComparer.Ordinal);
        var begun = waiting
            .Where(
                one => !stored.Contains(AbsenceOf(one.Key)) && time.GetElapsedTime(_waitingSince[one.Key]) >= _absence)
            .Select(one => KeyValuePair.Create(AbsenceOf(one.Key), Describe(one.Key, one.Value)));
        var ended = stored
            .Where(key => NameOfAbsence(key) is { } name && !waiting.ContainsKey(name) && !unknown.Contains(name))
            .Select(key => KeyValuePair.Create(key, string.Empty));
        return [.. begun, .. ended, .. changes];
    }

    private static long Count(MvccView view, string prefix)
    {
        view.Count(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), view.Revision, out var count);
        return count;
    }

    private string AbsenceOf(string name) => $"{keys.ItemsOf($"sagas.{name}")}instances";

    // The name of a saga has no dot, and those of the alarms of its steps have one.
    private string? NameOfAbsence(string key) =>
        keys.Split(key) is ({ } alarm, "instances") && alarm.Split('.') is ["sagas", var name] ? name : null;

    private string Describe(string name, long open) => string.Create(
        CultureInfo.InvariantCulture,
        $"Open sagas of {name}: {open}. They wait, because no instance of their program runs: start one. "
        + $"`sampan sagas{keys.RootOption}` lists them.");

    // Returns null while the key-value store has not answered. Instances of version 0.4 write their alarms themselves.
    private async ValueTask<SagaAlarmReader.Result?> ReadAsync(
        MvccView view, string name, CancellationToken cancellation)
    {
        var sagas = new SagaKeys(keys.Root, name);
        var earlier = new EarlierKeys(sagas);
        if (StoreAlarms.Find(view, earlier.Moved) is not EarlierKeys.Done)
        {
            return new(Items: null, Count(view, earlier.Instances) == 0 ? Count(view, earlier.Open) : 0);
        }

        if (!_readers.TryGetValue(name, out var reader))
        {
            _readers[name] = reader = new SagaAlarmReader(new SagaStore(sagas, storage, warnings: null), time);
        }

        return await reader.PollAsync(cancellation).ConfigureAwait(false);
    }

    // The alarm of the outbox belongs to no record, and only a person ends it.
    private IEnumerable<KeyValuePair<string, string>> Compare(
        MvccView view, string name, Dictionary<string, string> items, IReadOnlySet<string> stored)
    {
        var own = $"{keys.Items}sagas.{name}.";
        var outbox = keys.ItemsOf(SagaAlarms.OutboxOf(new SagaKeys(keys.Root, name)));
        var wanted = items.Select(item => KeyValuePair.Create(keys.Items + item.Key, item.Value))
            .Where(item => IsOwn(item.Key) && keys.Split(item.Key) is not null);
        var ended = stored.Where(key => IsOwn(key) && !items.ContainsKey(key[keys.Items.Length..]));
        return wanted.Where(
            item => !string.Equals(StoreAlarms.Find(view, item.Key), item.Value, StringComparison.Ordinal))
            .Concat(ended.Select(key => KeyValuePair.Create(key, string.Empty)));

        bool IsOwn(string key) =>
            key.StartsWith(own, StringComparison.Ordinal) && !key.StartsWith(outbox, StringComparison.Ordinal);
    }

    // Reads only the first key of each name.
    private IEnumerable<string> FindNames(MvccView view)
    {
        var end = KeyRange.Prefix(_sagas).End;
        var rest = KeyRange.Between(_sagas, end);
        var first = new List<KeyVersion>();
        for (var names = 0; names < NamesMax; names++)
        {
            first.Clear();
            view.Range(rest, view.Revision, limit: 1, first, out _);
            if (first.Count == 0)
            {
                yield break;
            }

            var key = first[0].Key;
            var length = key.Span[_sagas.Length..].IndexOf((byte)'/');
            var all = length < 0 ? KeyRange.Of(key.Span) : KeyRange.Prefix(key[..(_sagas.Length + length + 1)]);
            rest = KeyRange.Between(all.End, end);
            var name = Encoding.UTF8.GetString(key.Span.Slice(_sagas.Length, Math.Max(0, length)));
            if (SagaKeys.IsName(name))
            {
                yield return name;
            }
        }
    }
}
