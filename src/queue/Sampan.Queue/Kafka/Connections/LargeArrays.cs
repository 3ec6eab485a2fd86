namespace Sampan.Queue.Kafka.Connections;

/// <summary>
/// Reuses the arrays of large batches until the garbage collector takes them. A few unused ones would make a small
/// member refuse etcd's writes, and the shared pool would round them up to twice their size and keep them. Any thread.
/// </summary>
internal sealed class LargeArrays
{
    private const int StepBytes = 1 << 20;

    // Guards the list.
    private readonly Lock _gate = new();
    private readonly List<WeakReference<byte[]>> _unused = [];

    /// <summary>Returns an array with at least this size, and any contents.</summary>
    public byte[] Rent(int bytes)
    {
        lock (_gate)
        {
            _unused.RemoveAll(unused => !unused.TryGetTarget(out _));
            for (var i = 0; i < _unused.Count; i++)
            {
                if (_unused[i].TryGetTarget(out var array) && array.Length >= bytes && array.Length / 2 <= bytes)
                {
                    _unused.RemoveAt(i);
                    return array;
                }
            }
        }

        return GC.AllocateUninitializedArray<byte>((bytes + StepBytes - 1) / StepBytes * StepBytes);
    }

    /// <summary>Takes back an array that its caller no longer uses.</summary>
    public void Return(byte[] array)
    {
        lock (_gate)
        {
            _unused.Add(new(array));
        }
    }
}
