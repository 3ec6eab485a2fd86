namespace Sampan.Grpc;

/// <summary>
/// Limits the bytes of requests: one limit for all calls and one for each connection, so that one client cannot use
/// everything. A larger request than a limit is accepted if nothing else counts towards this limit. Thread-safe.
/// </summary>
internal sealed class RequestBudget
{
    // Guards all fields below; nothing else is locked inside it.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _byConnection = new(StringComparer.Ordinal);
    private long _held;

    /// <summary>The limit for all calls, in bytes.</summary>
    public required long TotalMax { get; init; }

    /// <summary>The limit for the calls of one connection.</summary>
    public required long ConnectionMax { get; init; }

    /// <summary>Reserves bytes. Returns null if a limit would be exceeded.</summary>
    public ByteLease? TryTake(string connection, long bytes)
    {
        lock (_gate)
        {
            return HasCapacity(connection, bytes) ? Take(connection, bytes) : null;
        }
    }

    internal bool TryGrow(string connection, long bytes)
    {
        lock (_gate)
        {
            var hasCapacity = HasCapacity(connection, bytes);
            if (hasCapacity)
            {
                Add(connection, bytes);
            }

            return hasCapacity;
        }
    }

    internal void Return(string connection, long bytes)
    {
        lock (_gate)
        {
            _held -= bytes;
            var left = _byConnection[connection] - bytes;
            if (left == 0)
            {
                _byConnection.Remove(connection);
            }
            else
            {
                _byConnection[connection] = left;
            }
        }
    }

    private bool HasCapacity(string connection, long bytes)
    {
        var ofConnection = _byConnection.GetValueOrDefault(connection);
        return (_held == 0 || bytes <= TotalMax - _held)
            && (ofConnection == 0 || bytes <= ConnectionMax - ofConnection);
    }

    private ByteLease Take(string connection, long bytes)
    {
        Add(connection, bytes);
        return new ByteLease(this, connection, bytes);
    }

    private void Add(string connection, long bytes)
    {
        _held += bytes;
        _byConnection[connection] = _byConnection.GetValueOrDefault(connection) + bytes;
    }
}
