using Sampan.Base;

namespace Sampan.Regions.Watches;

/// <summary>A poll that waits for a change. The lock of its journal guards it.</summary>
internal sealed class PollWaiter(KeyRange keys)
{
    private readonly TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The keys for which it waits.</summary>
    public KeyRange Keys => keys;

    /// <summary>The bytes with which all these keys begin.</summary>
    public Bytes Prefix { get; } =
        keys.IsUnbounded ? default : keys.Start[..keys.Start.Span.CommonPrefixLength(keys.End.Span)];

    /// <summary>The position of the first change of its keys; null if there was none.</summary>
    public ulong? Position { get; private set; }

    /// <summary>Completes with that change.</summary>
    public Task Woken => _woken.Task;

    /// <summary>Notes a change of its keys.</summary>
    public void Wake(ulong position)
    {
        Position ??= position;
        _woken.TrySetResult();
    }
}
