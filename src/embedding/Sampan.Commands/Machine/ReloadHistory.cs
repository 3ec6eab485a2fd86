using System.Buffers;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Machine;

/// <summary>
/// Lets a store of release 0.2 load a snapshot exactly, after a rollback or while it lags behind. That release ignores
/// the layout, so it needs the JSON of a moment without free slots, and the commands since then. One thread.
/// </summary>
/// <param name="bytesMax">Returns the size of the largest JSON that is worth the memory and the reloads.</param>
internal sealed class ReloadHistory(Func<long> bytesMax)
{
    private const int DueBytesMin = 256 * 1024;
    private const int LateBytes = 16 * 1024 * 1024;

    private bool _hadSlots;
    private long _sizeBytes;

    /// <summary>The history; null if it is not kept.</summary>
    public CommandHistory? Commands { get; private set; } = bytesMax() > 0 ? new([]) : null;

    /// <summary>Whether only a reload, which removes the free slots of all replicas, begins a new history.</summary>
    public bool NeedsReload =>
        _hadSlots && _sizeBytes <= bytesMax() && (Commands is null || Commands.CommandBytes >= DueBytes);

    private long DueBytes => Math.Max(DueBytesMin, 2L * (Commands?.Origin.Length ?? 0));

    /// <summary>Records a command that has run.</summary>
    public void Record(in Command entry, ReadOnlySpan<byte> part)
    {
        Commands?.Add(entry, part);
        Commands = Commands?.CommandBytes > DueBytes + LateBytes ? null : Commands;
    }

    /// <summary>Continues with the history of a snapshot, whose JSON has this size.</summary>
    public void Begin(long sizeBytes, Func<CommandHistory?> read) => Commands =
        sizeBytes <= bytesMax() && read() is { CommandBytes: > 0, Layout.IsEmpty: true } stored ? stored : null;

    /// <summary>The state has this JSON now.</summary>
    public void Saved(ReadOnlySequence<byte> json, bool hasSlots)
    {
        (_sizeBytes, _hadSlots) = (json.Length, _hadSlots || hasSlots);
        Commands = json.Length > bytesMax() ? null : hasSlots ? Commands : new(json.ToArray());
    }
}
