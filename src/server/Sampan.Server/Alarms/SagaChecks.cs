using System.Globalization;
using System.Text;
using Sampan.Base;
using Sampan.Mvcc;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises an alarm when sagas are open, but no instance of their program runs, and ends it when that is over. For one
/// term of the leader.
/// </summary>
internal sealed class SagaChecks : IAlarmChecks
{
    private const string Item = "/instances";
    private const byte Slash = (byte)'/';

    // Each name costs three searches in the tree, however many sagas it has.
    private const int NamesMax = 10_000;

    // Delays the alarm twice: until the absence is noticed, and after the minute.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2);

    // People are told after about a minute: the checks need up to 4 seconds, and another message can delay this one.
    private static readonly TimeSpan _absence = TimeSpan.FromSeconds(55);

    private readonly AlarmKeys _keys;
    private readonly string _prefix;
    private readonly byte[] _sagas;
    private readonly Func<CancellationToken, Task<MvccView>> _readKeys;
    private readonly TimeProvider _time;
    private long? _checkedAt;

    // The alarms of sagas that wait for an instance, with the time at which this leader noticed it.
    private Dictionary<string, long> _waitingSince = new(StringComparer.Ordinal);

    /// <summary>Creates the checks. The function returns a view of the keys, which they dispose.</summary>
    public SagaChecks(AlarmKeys keys, Func<CancellationToken, Task<MvccView>> readKeys, TimeProvider time)
    {
        (_keys, _readKeys, _time) = (keys, readKeys, time);
        (_prefix, _sagas) = ($"{keys.Items}sagas.", Encoding.UTF8.GetBytes($"{keys.Root}/sagas/"));
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        if (_checkedAt is { } last && _time.GetElapsedTime(last) < _interval)
        {
            return [];
        }

        var now = _time.GetTimestamp();
        _checkedAt = now;
        using var view = await _readKeys(cancellation).ConfigureAwait(false);
        var waiting = FindWaiting(view).ToDictionary(
            saga => $"{_prefix}{saga.Name}{Item}",
            saga => string.Create(
                CultureInfo.InvariantCulture,
                $"Open sagas of {saga.Name}: {saga.Open}. "
                + $"They wait, because no instance of their program runs: start one. "
                + $"`sampan sagas{_keys.RootOption}` lists them."),
            StringComparer.Ordinal);
        _waitingSince = waiting.Keys.ToDictionary(
            key => key, key => _waitingSince.GetValueOrDefault(key, now), StringComparer.Ordinal);
        var begun = waiting.Where(
            pair => !stored.Contains(pair.Key) && _time.GetElapsedTime(_waitingSince[pair.Key]) >= _absence);
        var ended = stored.Where(key => IsOwn(key) && !waiting.ContainsKey(key))
            .Select(key => KeyValuePair.Create(key, string.Empty));
        return [.. begun, .. ended];
    }

    // The name of a saga has no dot, and those of the alarms of its steps have one.
    private bool IsOwn(string key) =>
        key.StartsWith(_prefix, StringComparison.Ordinal) && key.EndsWith(Item, StringComparison.Ordinal)
            && !key[_prefix.Length..].Contains('.', StringComparison.Ordinal);

    // Returns the names with open sagas and without instances. Reads only the first key of each name.
    private IEnumerable<(string Name, long Open)> FindWaiting(MvccView view)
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
            var length = key.Span[_sagas.Length..].IndexOf(Slash);
            var all = length < 0 ? KeyRange.Of(key.Span) : KeyRange.Prefix(key[..(_sagas.Length + length + 1)]);
            rest = KeyRange.Between(all.End, end);
            var name = Encoding.UTF8.GetString(key.Span.Slice(_sagas.Length, Math.Max(0, length)));
            if (length > 0 && AlarmKeys.IsName($"sagas.{name}") && IsOwn($"{_prefix}{name}{Item}")
                && Count(view, all, "open/") is > 0 and var open
                && Count(view, all, "instances/") == 0)
            {
                yield return (name, open);
            }
        }
    }

    private static long Count(MvccView view, KeyRange saga, string part)
    {
        view.Count(KeyRange.Prefix((byte[])[.. saga.Start.Span, .. Encoding.UTF8.GetBytes(part)]), view.Revision,
            out var count);
        return count;
    }
}
