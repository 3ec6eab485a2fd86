using System.Collections.Immutable;

namespace Sampan.Server.WebConsole;

/// <summary>The figures of the members in the last minutes during which a console was open. Immutable.</summary>
internal sealed class FigureHistory
{
    private static readonly TimeSpan _length = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _stepMin = TimeSpan.FromSeconds(2);

    // A graph has no gaps, so it begins again after a pause.
    private static readonly TimeSpan _stepMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _rateTime = TimeSpan.FromSeconds(10);

    private readonly ImmutableArray<Sample> _samples;

    private FigureHistory(ImmutableArray<Sample> samples) => _samples = samples;

    /// <summary>A history without samples.</summary>
    public static FigureHistory Empty { get; } = new([]);

    /// <summary>The newest figures of the members that have sent some, by ID.</summary>
    public IReadOnlyDictionary<ulong, MemberFigures> Newest => _samples[^1].Members;

    /// <summary>Returns the history with the figures of a later time.</summary>
    public FigureHistory Add(TimeSpan at, IReadOnlyDictionary<ulong, MemberFigures> members)
    {
        var kept = _samples is [.., var last] && at - last.At > _stepMax ? [] : _samples;
        if (kept is [.., var before, var newest] && newest.At - before.At < _stepMin)
        {
            kept = kept.RemoveAt(kept.Length - 1);
        }

        return new([.. kept.Where(sample => at - sample.At < _length), new(at, members)]);
    }

    /// <summary>Returns the sum of a level at each time.</summary>
    public IEnumerable<double> LevelsOf(Func<MemberFigures, double> level) =>
        _samples.Select(sample => sample.Members.Values.Sum(level));

    /// <summary>Returns the growth of a counter per second, at each time except the first.</summary>
    public IEnumerable<double> RatesOf(Func<MemberFigures, double> counter) =>
        from index in Enumerable.Range(1, _samples.Length - 1)
        let now = _samples[index]
        let before = _samples.Take(index).FirstOrDefault(one => now.At - one.At <= _rateTime, _samples[index - 1])
        where now.At > before.At
        select Pair(before, now).Sum(one => counter(one.Now) - counter(one.Before)) / (now.At - before.At).TotalSeconds;

    /// <summary>Returns the newest figures of each member, with those of up to a minute ago.</summary>
    public IEnumerable<(ulong Member, MemberFigures Before, MemberFigures Now)> OfLastMinute() =>
        Pair(_samples.First(sample => _samples[^1].At - sample.At <= TimeSpan.FromMinutes(1)), _samples[^1]);

    // The counters of a member that has restarted cannot be compared.
    private static IEnumerable<(ulong Member, MemberFigures Before, MemberFigures Now)> Pair(
        Sample before, Sample now) =>
        from member in now.Members
        let earlier = before.Members.GetValueOrDefault(member.Key)
        where earlier is not null && earlier.StartedAt.Equals(member.Value.StartedAt)
        select (member.Key, earlier, member.Value);

    private sealed record Sample(TimeSpan At, IReadOnlyDictionary<ulong, MemberFigures> Members);
}
