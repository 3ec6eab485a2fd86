using System.Globalization;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises and ends alarms about what the leader sees itself: members that do not answer, data near the quota, and
/// warnings about regions. For one term of the leader.
/// </summary>
internal sealed class ClusterChecks : IAlarmChecks
{
    // An alarm near its limit must not come and go.
    private const double BeginPercent = 80, EndPercent = 75;

    private static readonly TimeSpan _absence = TimeSpan.FromMinutes(1);
    private static readonly string _members = StoreAlarms.Keys.ItemsOf("cluster.members");
    private static readonly string _space = $"{StoreAlarms.Keys.ItemsOf("cluster.space")}quota";
    private static readonly string _regions = $"{StoreAlarms.Keys.ItemsOf("cluster.regions")}placement";

    private readonly Func<IEnumerable<(string Member, long ReceivedBytes)>> _readMembers;
    private readonly Func<(long DataBytes, long QuotaBytes)> _readSpace;
    private readonly TimeProvider _time;

    // What was received from each member, and when this leader noticed that. The connection to a process that hangs
    // stays open, but each one that works answers heartbeats.
    private readonly Dictionary<string, (long Bytes, long Timestamp)> _received = new(StringComparer.Ordinal);

    // Since when there are warnings about regions; null if there are none.
    private long? _warnedAt;

    /// <summary>Creates the checks.</summary>
    /// <param name="readMembers">Returns the other members that have started, and what they have sent.</param>
    /// <param name="readSpace">Returns the size of the data and the quota.</param>
    /// <param name="time">The clock.</param>
    public ClusterChecks(
        Func<IEnumerable<(string Member, long ReceivedBytes)>> readMembers,
        Func<(long DataBytes, long QuotaBytes)> readSpace,
        TimeProvider time)
    {
        _readMembers = readMembers;
        _readSpace = readSpace;
        _time = time;
    }

    /// <summary>Returns the warnings about regions; null if they are not known yet.</summary>
    public Func<IReadOnlyList<string>?> ReadWarnings { get; init; } = () => [];

    /// <inheritdoc/>
    public Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        var changes = new List<KeyValuePair<string, string>>();
        var silent = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (member, bytes) in _readMembers())
        {
            if (_received.TryGetValue(member, out var last) && last.Bytes != bytes)
            {
                _received[member] = (bytes, _time.GetTimestamp());
                continue;
            }

            // A new leader does not know for how long a member has been away, so it keeps the alarm of the former one.
            silent.Add($"{_members}{member}");
            if (!_received.TryAdd(member, (bytes, _time.GetTimestamp()))
                && _time.GetElapsedTime(last.Timestamp) >= _absence
                && !stored.Contains($"{_members}{member}"))
            {
                changes.Add(KeyValuePair.Create(
                    $"{_members}{member}",
                    $"Member {member} has not answered the leader for more than a minute. Start it, or if its data is "
                    + $"lost, run `sampan member replace {member}`."));
            }
        }

        changes.AddRange(stored
            .Where(key => key.StartsWith(_members, StringComparison.Ordinal) && !silent.Contains(key))
            .Select(key => KeyValuePair.Create(key, string.Empty)));
        AddSpace(changes, isActive: stored.Contains(_space));
        AddRegions(changes, isActive: stored.Contains(_regions));
        return Task.FromResult<IReadOnlyList<KeyValuePair<string, string>>>(changes);
    }

    // Many warnings end within seconds, as after the removal of a member.
    private void AddRegions(List<KeyValuePair<string, string>> changes, bool isActive)
    {
        var warnings = ReadWarnings();
        _warnedAt = warnings?.Count > 0 ? _warnedAt ?? _time.GetTimestamp() : null;
        if (!isActive && warnings is [var first, ..] && _time.GetElapsedTime(_warnedAt ?? 0) >= _absence)
        {
            var part = first.StartsWith("region q", StringComparison.Ordinal) ? "message queue" : "key-value store";
            changes.Add(KeyValuePair.Create(
                _regions, $"In the {part}, {first}. `sampan region list` shows all warnings."));
        }
        else if (isActive && warnings is [])
        {
            changes.Add(KeyValuePair.Create(_regions, string.Empty));
        }
    }

    private void AddSpace(List<KeyValuePair<string, string>> changes, bool isActive)
    {
        var (data, quota) = _readSpace();
        var percent = 100.0 * data / quota;
        if (!isActive && percent > BeginPercent)
        {
            changes.Add(KeyValuePair.Create(_space, string.Create(
                CultureInfo.InvariantCulture,
                $"The data has reached {percent:F0} % of the quota, above which puts are refused: delete keys and "
                + $"compact the history, or raise quota-backend-bytes.")));
        }
        else if (isActive && percent < EndPercent)
        {
            changes.Add(KeyValuePair.Create(_space, string.Empty));
        }
    }
}
