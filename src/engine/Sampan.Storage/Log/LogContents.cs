using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>
/// The contents of a log that was read without changing it: the state that a start would find, and the entries. The
/// files stay open until it is disposed. Must be used by one thread at a time.
/// </summary>
internal sealed class LogContents : IDisposable
{
    private readonly RecoveredLog? _found;

    /// <summary>Takes ownership of a recovered log.</summary>
    internal LogContents(RecoveredLog? found)
    {
        _found = found;
    }

    /// <summary>The groups, by ascending ID.</summary>
    public IReadOnlyList<RecoveredGroup> Groups => _found?.Groups ?? [];

    /// <summary>The newest store-wide records.</summary>
    public IReadOnlyList<StoreRecord> Records => _found?.Table.Records ?? [];

    /// <summary>Warnings, for example about a torn tail, which the next start will cut.</summary>
    public IReadOnlyList<string> Warnings => _found?.Warnings ?? [];

    /// <summary>The number of the last intact batch; 0 if there is none.</summary>
    public ulong LastBatch => _found?.LastBatch ?? 0;

    /// <summary>The contents if there is no log yet.</summary>
    internal static LogContents Empty => new(found: null);

    /// <summary>
    /// Returns the live entries of a group in a range, in ascending order. Throws <see cref="StorageDamagedException"/>
    /// if one is damaged.
    /// </summary>
    public IReadOnlyList<Entry> ReadEntries(GroupId group, IndexRange range)
    {
        var entries = new List<Entry>();
        if (_found is null || _found.Table.Find(group) is not { } state)
        {
            return entries;
        }

        var view = state.Index.View;
        var end = Math.Min(range.EndIndex, view.EndIndex);
        for (var index = Math.Max(range.FirstIndex, view.FirstIndex); index < end; index++)
        {
            var location = view[index];
            var segment = _found.Segments[(int)(location.Segment - _found.Segments[0].Sequence)];
            var record = new byte[location.LengthBytes];
            var count = segment.File.Read(location.Offset, record);
            entries.Add(segment.Decode(location, group, index, record.AsMemory(0, count)));
        }

        return entries;
    }

    /// <summary>Closes the files.</summary>
    public void Dispose()
    {
        foreach (var segment in _found?.Segments ?? [])
        {
            segment.Dispose();
        }
    }
}
