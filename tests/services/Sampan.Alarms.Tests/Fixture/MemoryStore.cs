using Sampan.Sending;

namespace Sampan.Alarms.Tests.Fixture;

/// <summary>The keys of alarms in memory.</summary>
internal sealed class MemoryStore : IAlarmStore
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, string> _keys = new(StringComparer.Ordinal);
    private IReadOnlyList<KeyValuePair<string, string>>? _read;

    /// <summary>Whether writes of the sender are refused.</summary>
    public bool IsReadOnly { get; set; }

    public void Put(string key, string? value)
    {
        lock (_gate)
        {
            _read = null;
            if (value is null)
            {
                _keys.Remove(key);
            }
            else
            {
                _keys[key] = value;
            }
        }
    }

    public Task<IReadOnlyList<KeyValuePair<string, string>>> ReadAlarmsAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            return Task.FromResult(_read ??= [.. _keys]);
        }
    }

    public Task<string?> ReadAsync(string key, CancellationToken cancellation)
    {
        lock (_gate)
        {
            return Task.FromResult(_keys.GetValueOrDefault(key));
        }
    }

    public Task<bool> TryWriteAsync(string key, string value, CancellationToken cancellation)
    {
        if (!IsReadOnly)
        {
            Put(key, value.Length == 0 ? null : value);
        }

        return Task.FromResult(!IsReadOnly);
    }
}
