namespace Sampan.Simulation.Checks;

/// <summary>
/// Checks that a partition has one consumer in each generation of a consumer group, and that no offset of an earlier
/// generation is stored once a consumer has its partitions in a later one (I-96). A consumer that asks for an offset
/// must not get an older one than the last acknowledged commit (I-95).
/// </summary>
internal sealed class GenerationChecker(GroupHistory history)
{
    /// <summary>The number of partitions of the only topic.</summary>
    public const int Partitions = 4;

    private readonly Dictionary<(int Generation, int Partition), string> _owners = [];
    private readonly long[] _offsets = new long[Partitions];
    private readonly ulong[] _acknowledged = new ulong[Partitions];
    private readonly Dictionary<long, ulong> _indexes = [];
    private readonly (int Epoch, string? Member)[] _taken = new (int, string?)[Partitions];
    private int _generation;
    private long _commits;

    /// <summary>The index of the last command that any replica has applied.</summary>
    public ulong LastIndex { get; set; }

    /// <summary>Ends the run.</summary>
    public void Fail(string what) => history.Fail("I-96", what);

    /// <summary>Returns a unique offset that tells in which generation it was committed.</summary>
    public long NextOffset(int generation) => ((long)generation << 32) + ++_commits;

    /// <summary>A coordinator has told a consumer its partitions.</summary>
    public void Assigned(int generation, string consumer, ReadOnlySpan<byte> partitions)
    {
        _generation = Math.Max(_generation, generation);
        foreach (var partition in partitions)
        {
            _owners.TryAdd((generation, partition), consumer);
            var owner = _owners[(generation, partition)];
            if (!string.Equals(owner, consumer, StringComparison.Ordinal))
            {
                Fail($"{owner} and {consumer} both have partition {partition} in generation {generation}");
            }
        }
    }

    /// <summary>A member with its own epoch begins to read a partition. Earlier owners must not commit.</summary>
    public void Took(int partition, int epoch, string member)
    {
        if (epoch > _taken[partition].Epoch
            && !string.Equals(member, _taken[partition].Member, StringComparison.Ordinal))
        {
            _taken[partition] = (epoch, member);
        }
    }

    /// <summary>A partition has this offset after the command at <see cref="LastIndex"/>.</summary>
    public void Stored(int partition, long offset)
    {
        var generation = Math.Max(_generation, _taken[partition].Epoch);
        if (offset != _offsets[partition] && offset >> 32 < generation)
        {
            Fail($"index {LastIndex} stores an offset of generation {offset >> 32} in generation {generation}");
        }

        _offsets[partition] = offset;
        _indexes.TryAdd(offset, offset == 0 ? 0 : LastIndex);
    }

    /// <summary>A commit has its answer. If it was refused, its offset has no index.</summary>
    public void Answered(int partition, long offset) =>
        _acknowledged[partition] = Math.Max(_acknowledged[partition], _indexes.GetValueOrDefault(offset));

    /// <summary>A consumer asks for the offset of a partition. Returns the check of the answer.</summary>
    public Action<long> BeginFetch(int partition)
    {
        var least = _acknowledged[partition];
        return offset =>
        {
            if (_indexes.GetValueOrDefault(offset) is var index && index < least)
            {
                history.Fail("I-95", $"a consumer got the offset of index {index} after the commit at index {least}");
            }
        };
    }
}
