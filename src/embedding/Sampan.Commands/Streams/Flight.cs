using Sampan.MultiRaft.Abstractions;

namespace Sampan.Streams;

/// <summary>A run that a stream has sent, with the calls that it carries.</summary>
/// <param name="calls">The calls, in the order of the run's commands.</param>
/// <param name="run">What the channel gets.</param>
/// <param name="kind">Why it is restricted to a term.</param>
/// <param name="unanswered">The group applies no command with a lower number after one of this run.</param>
internal sealed class Flight(StreamCommand[] calls, CommandRun run, RunKind kind, ulong unanswered)
{
    /// <summary>The calls, in the order of the run's commands.</summary>
    public StreamCommand[] Calls => calls;

    /// <summary>What the channel gets.</summary>
    public CommandRun Run => run;

    /// <summary>Why it is restricted to a term.</summary>
    public RunKind Kind => kind;

    /// <summary>The group applies no command with a lower number after one of this run.</summary>
    public ulong Unanswered => unanswered;

    /// <summary>The size of its commands.</summary>
    public required long SizeBytes { get; init; }

    /// <summary>The term in which a leader has appended it; null while that is unknown.</summary>
    public ulong? PlacedTerm { get; set; }
}
