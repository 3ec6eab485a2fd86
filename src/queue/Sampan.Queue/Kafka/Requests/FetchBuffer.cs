using System.Buffers;
using Sampan.Queue.Kafka.Connections;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>
/// The memory for the batches of one response. It is pooled, because each array of a megabyte would otherwise bring the
/// next full garbage collection closer. One caller at a time.
/// </summary>
internal sealed class FetchBuffer(ByteBudget budget) : IBufferWriter<byte>, IDisposable
{
    private const int ArrayBytesMin = 16 << 10;

    private readonly List<byte[]> _rented = [];
    private byte[] _current = [];
    private byte[] _large = [];
    private ByteBudget? _other;
    private int _start;
    private int _end;
    private long _reservedBytes;

    /// <summary>The bytes that it has taken from the budget.</summary>
    public long ReservedBytes => _reservedBytes;

    /// <summary>Whether it has memory for which another response waits.</summary>
    public bool IsWanted => _reservedBytes > 0 && (_other ?? budget).HasWaiters;

    /// <summary>Waits until the budget has so many more bytes for this buffer.</summary>
    public async ValueTask ReserveAsync(int bytes, CancellationToken cancellation)
    {
        await budget.TakeAsync(bytes, cancellation).ConfigureAwait(false);
        _reservedBytes += bytes;
    }

    /// <summary>Gives up all memory, and waits for that of one large batch in another budget.</summary>
    public async ValueTask ReserveLargeAsync(ByteBudget large, int bytes, CancellationToken cancellation)
    {
        Dispose();
        await large.TakeAsync(bytes, cancellation).ConfigureAwait(false);
        (_other, _reservedBytes) = (large, bytes);
        _current = _large = large.Arrays.Rent(bytes);
    }

    /// <summary>Returns the part of the reservation that was not needed.</summary>
    public void ReturnUnused()
    {
        var unused = Math.Max(0, _reservedBytes - Math.Max(_current.Length, _rented.Sum(array => (long)array.Length)));
        _reservedBytes -= unused;
        (_other ?? budget).Return(unused);
    }

    /// <summary>Returns what was written since the last call. It is valid until <see cref="Dispose"/>.</summary>
    public ReadOnlyMemory<byte> TakeWritten()
    {
        var written = _current.AsMemory(_start.._end);
        _start = _end;
        return written;
    }

    /// <inheritdoc/>
    public void Advance(int count) => _end += count;

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_current.Length - _end < Math.Max(sizeHint, 1))
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(ArrayBytesMin, _end - _start + Math.Max(sizeHint, 1)));
            _rented.Add(larger);
            _current.AsSpan(_start.._end).CopyTo(larger);
            (_current, _start, _end) = (larger, 0, _end - _start);
        }

        return _current.AsMemory(_end);
    }

    /// <summary>Returns all memory and the reservation. The buffer can then be used again.</summary>
    public void Dispose()
    {
        _rented.ForEach(array => ArrayPool<byte>.Shared.Return(array));
        _rented.Clear();
        _other?.Arrays.Return(_large);
        (_current, _large, _start, _end) = ([], [], 0, 0);
        ReturnUnused();
        _other = null;
    }
}
