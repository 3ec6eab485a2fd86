using System.Numerics;

namespace Sampan.Analyzers.Flow;

/// <summary>
/// Decides whether a condition after a change can have both outcomes. Correct commands often test a condition before
/// their first change, and then call a method that tests it again. The analyzer cannot prove that the second test
/// passes, so it compares only the sources of conditions: the members from which they were computed. A condition is
/// doubtful if an earlier one had all its sources, and a refusal behind a doubtful condition is not reported.
/// </summary>
/// <param name="isEnabled">If false, no value has sources, which makes an analysis much faster.</param>
internal sealed class Conditions(bool isEnabled)
{
    private readonly Dictionary<Slot, BigInteger> _sources = [];
    private readonly List<Check> _checks = [];
    private readonly Dictionary<Check, BigInteger> _bits = [];
    private readonly Dictionary<BigInteger, BigInteger> _checksOfLoops = [];

    // These bits tell how a value was computed, and not from what. They do not count when sources are compared.
    private BigInteger _markers = 0b1110;

    private enum Kind
    {
        /// <summary>A condition, which can imply any condition about some of its sources.</summary>
        Tested,

        /// <summary>A change of one entry, which can decide a condition about exactly that entry.</summary>
        Attempted,

        /// <summary>An assignment, whose value can decide any condition about the assigned variable.</summary>
        Assigned,
    }

    /// <summary>The source of a value that the analysis cannot follow. Each condition about it is doubtful.</summary>
    public BigInteger Doubt => isEnabled ? BigInteger.One : BigInteger.Zero;

    /// <summary>Marks a value that was computed from the state.</summary>
    public BigInteger State => Doubt << 1;

    /// <summary>Marks the result of a test whether a key exists.</summary>
    public BigInteger Presence => Doubt << 2;

    /// <summary>Marks the result of a comparison such as <c>&lt;</c>.</summary>
    public BigInteger Order => Doubt << 3;

    /// <summary>Returns the bit of a source.</summary>
    public BigInteger SourceOf(Slot slot)
    {
        if (!_sources.TryGetValue(slot, out var source) && isEnabled)
        {
            source = BigInteger.One << (_sources.Count + 4);
            _sources.Add(slot, source);
        }

        return source;
    }

    /// <summary>Returns the source that marks the values of one iteration of a loop.</summary>
    public BigInteger LoopOf(Slot slot)
    {
        var loop = SourceOf(slot);
        _markers |= loop;
        return loop;
    }

    public PathState Tested(PathState state, BigInteger sources) => Add(state, new Check(Kind.Tested, sources));

    public PathState Attempted(PathState state, BigInteger sources) => Add(state, new Check(Kind.Attempted, sources));

    public PathState Assigned(PathState state, BigInteger sources) => Add(state, new Check(Kind.Assigned, sources));

    public bool IsDoubtful(PathState state, BigInteger sources)
    {
        var members = sources & ~_markers;
        if (members.IsZero || !(members & Doubt).IsZero)
        {
            return true;
        }

        // That a key exists says nothing about the size of its value.
        var comparesSize = !(sources & Order).IsZero;
        return IndexesOf(state.Checks).Select(index => _checks[index])
            .Where(check => !comparesSize || (check.Sources & (Presence | Order)) != Presence)
            .Any(check => Decides(check.Kind, check.Sources & ~_markers, members));
    }

    /// <summary>Starts a loop. The checks of its previous run were made for all elements, so they stay.</summary>
    public PathState BeginLoop(PathState state, BigInteger loop)
    {
        var ended = state.Checks & ChecksIn(loop);
        return IndexesOf(ended).Select(index => _checks[index]).Aggregate(
            state with { Checks = state.Checks & ~ended },
            (next, check) => Add(next, check with { Sources = check.Sources & ~loop }));
    }

    /// <summary>Starts an iteration. The checks of the previous element say nothing about the next one.</summary>
    public PathState BeginIteration(PathState state, BigInteger loop) =>
        state.IsChanged ? state with { Checks = state.Checks & ~ChecksIn(loop) } : state;

    private static IEnumerable<int> IndexesOf(BigInteger bits)
    {
        var bytes = bits.ToByteArray();
        return Enumerable.Range(0, bytes.Length * 8).Where(index => (bytes[index / 8] & (1 << (index % 8))) != 0);
    }

    private static bool Decides(Kind kind, BigInteger earlier, BigInteger later) => kind switch
    {
        Kind.Tested => (earlier & later) == later,
        Kind.Attempted => earlier == later,
        _ => (earlier & later) == earlier,
    };

    private BigInteger ChecksIn(BigInteger loop) => _checksOfLoops.TryGetValue(loop, out var checks) ? checks : 0;

    private PathState Add(PathState state, Check check)
    {
        check = check with { Sources = check.Sources & ~Doubt };
        if ((check.Sources & ~_markers).IsZero)
        {
            return state;
        }

        if (!_bits.TryGetValue(check, out var bit))
        {
            _bits.Add(check, bit = BigInteger.One << _checks.Count);
            _checks.Add(check);
            foreach (var loop in IndexesOf(check.Sources & _markers).Select(index => BigInteger.One << index))
            {
                _checksOfLoops[loop] = ChecksIn(loop) | bit;
            }
        }

        return state with { Checks = state.Checks | bit };
    }

    private readonly record struct Check(Kind Kind, BigInteger Sources);
}
