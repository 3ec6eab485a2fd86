using Sampan.Lives.Tests.Members;

namespace Sampan.Lives.Tests.Loads;

/// <summary>Writes numbered records to one part, and checks that all acknowledged ones stay where they are.</summary>
internal abstract class Load
{
    // The revision or the offset of each record.
    private readonly SortedDictionary<int, long> _acknowledged = [];
    private int[] _safe = [];
    private int _lastNumber;
    private int _disasters;

    /// <summary>Rises whenever records may have been lost.</summary>
    protected int Disasters => _disasters;

    /// <summary>Writes one record, or throws the answer of the member.</summary>
    public async Task WriteAsync(Clients member)
    {
        var (number, disasters) = (++_lastNumber, _disasters);
        var position = await WriteAsync(member, number);
        if (disasters == _disasters)
        {
            _acknowledged.Add(number, position);
        }
    }

    public async Task CheckAsync(Clients member)
    {
        var expected = _acknowledged.ToArray();
        var found = await ReadAsync(member);
        var missing = expected.Where(one => found.GetValueOrDefault(one.Key, -1) != one.Value).ToArray();
        Assert.True(
            missing is [],
            $"{GetType().Name}: {member.Core.Options.Name} lacks {missing.Length} of {expected.Length} acknowledged "
            + $"records, such as {missing.FirstOrDefault()}.");
    }

    /// <summary>The present records are about to reach all replicas, or a backup.</summary>
    public void MarkSafe() => PrepareMark()();

    /// <summary>Returns an action that marks the present records as safe.</summary>
    public Action PrepareMark()
    {
        int[] present = [.. _acknowledged.Keys];
        return () => _safe = present;
    }

    /// <summary>Accepts the loss of the records after <see cref="MarkSafe"/>, or of all.</summary>
    public void Forget(bool all)
    {
        _disasters++;
        _acknowledged.Keys.Except(all ? [] : _safe).ToList().ForEach(number => _acknowledged.Remove(number));
    }

    protected abstract Task<long> WriteAsync(Clients member, int number);

    protected abstract Task<Dictionary<int, long>> ReadAsync(Clients member);
}
