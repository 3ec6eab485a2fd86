using System.Buffers;

namespace Sampan.Queue.Kafka.Connections;

/// <summary>
/// The memory of one request. It grows with the bytes that arrive, so a client that announces a size and then stalls
/// keeps little from the others. One caller at a time.
/// </summary>
internal sealed class RequestBuffer(ByteBudget budget, int sizeBytes) : IDisposable
{
    // A request holds at most so many times its received bytes, and a third of it is copied.
    private const int Growth = 4;
    private const int PooledBytesMax = 4 << 20;

    private byte[] _array = [];
    private int _capacityBytes;
    private int _receivedBytes;

    /// <summary>The bytes that it has taken from the budget.</summary>
    public int SharedBytes { get; private set; }

    /// <summary>Whether the whole request has arrived.</summary>
    public bool IsComplete => _receivedBytes == sizeBytes;

    /// <summary>Whether it has memory for which another request waits.</summary>
    public bool IsWanted => SharedBytes > 0 && budget.HasWaiters;

    /// <summary>The bytes that have arrived.</summary>
    public ReadOnlyMemory<byte> Received => _array.AsMemory(0, _receivedBytes);

    /// <summary>The space for the next bytes.</summary>
    public Memory<byte> Free => _array.AsMemory(_receivedBytes.._capacityBytes);

    /// <summary>Adds bytes that the caller has written to <see cref="Free"/>.</summary>
    public void Advance(int bytes) => _receivedBytes += bytes;

    /// <summary>Begins with these bytes, in the little memory that each connection has for itself.</summary>
    public void Begin(ReadOnlySpan<byte> head)
    {
        Resize(Math.Clamp(KafkaConnection.SmallRequestBytesMax, head.Length, sizeBytes));
        head.CopyTo(_array);
        Advance(head.Length);
    }

    /// <summary>Waits until the budget allows more space. The last step ends exactly at the request's size.</summary>
    public async ValueTask GrowAsync(CancellationToken cancellation)
    {
        var capacityBytes = sizeBytes;
        while (capacityBytes > Growth * _receivedBytes)
        {
            capacityBytes = (capacityBytes + Growth - 1) / Growth;
        }

        await ShareAsync(capacityBytes, cancellation).ConfigureAwait(false);
        Resize(capacityBytes);
    }

    /// <summary>Waits until it has so many bytes of the budget in total.</summary>
    public async ValueTask ShareAsync(int bytes, CancellationToken cancellation)
    {
        if (bytes > SharedBytes)
        {
            await budget.GrowAsync(SharedBytes, bytes - SharedBytes, cancellation).ConfigureAwait(false);
            SharedBytes = bytes;
        }
    }

    /// <summary>Returns all memory.</summary>
    public void Dispose()
    {
        _receivedBytes = 0;
        Resize(0);
        budget.Return(SharedBytes);
        SharedBytes = 0;
    }

    private void Resize(int capacityBytes)
    {
        var array = capacityBytes <= PooledBytesMax
            ? ArrayPool<byte>.Shared.Rent(capacityBytes)
            : budget.Arrays.Rent(capacityBytes);
        Received.CopyTo(array);
        if (_capacityBytes <= PooledBytesMax)
        {
            ArrayPool<byte>.Shared.Return(_array);
        }
        else
        {
            budget.Arrays.Return(_array);
        }

        (_array, _capacityBytes) = (array, capacityBytes);
    }
}
