namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>Limits the memory of the writes that wait at some <see cref="WriteGate"/>s. Thread-safe.</summary>
internal sealed class WaitingMemory(long bytesMax)
{
    // Guards the count. No other lock is taken.
    private readonly Lock _gate = new();
    private long _bytes;

    /// <summary>The limit.</summary>
    public long BytesMax => bytesMax;

    /// <summary>Reserves bytes, unless they exceed the limit together with earlier ones.</summary>
    public bool TryTake(long bytes)
    {
        lock (_gate)
        {
            var fits = _bytes == 0 || bytes <= bytesMax - _bytes;
            _bytes += fits ? bytes : 0;
            return fits;
        }
    }

    /// <summary>Ends a reservation.</summary>
    public void Return(long bytes)
    {
        lock (_gate)
        {
            _bytes -= bytes;
        }
    }
}
