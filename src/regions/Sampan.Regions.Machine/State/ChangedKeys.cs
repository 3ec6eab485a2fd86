using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.State;

/// <summary>Collects the keys that commands change, for watches. No result of a command depends on it.</summary>
internal sealed class ChangedKeys
{
    private List<KeyRange>? _changed;

    /// <summary>Whether it collects. Set between calls that apply commands.</summary>
    public bool IsOn { get; set; }

    /// <summary>Notes a key of the storage that is written or deleted, if it is the key of a client.</summary>
    public void AddStored(byte[] stored)
    {
        if (IsOn && RegionKeys.IsOfClient(stored))
        {
            (_changed ??= []).Add(KeyRange.Of(RegionKeys.KeyOf(stored).Span));
        }
    }

    /// <summary>Notes a chunk that the region has gained or lost.</summary>
    public void AddChunk(in KeyRange chunk)
    {
        if (IsOn)
        {
            (_changed ??= []).Add(chunk.Copy());
        }
    }

    /// <summary>Returns what was noted since the previous call; null if nothing was.</summary>
    public List<KeyRange>? Take()
    {
        var taken = _changed;
        _changed = null;
        return taken;
    }
}
