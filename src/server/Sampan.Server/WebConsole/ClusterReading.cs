using Sampan.Protocol.Etcd;
using Sampan.Server.Health;

namespace Sampan.Server.WebConsole;

/// <summary>What a member has found out about its cluster at one moment.</summary>
/// <param name="Health">The survey of the members.</param>
/// <param name="Confirmed">The answer to a linearizable read; null if there was none in time.</param>
/// <param name="Records">The members, as this member has stored them.</param>
/// <param name="Figures">The figures of the members.</param>
internal sealed record ClusterReading(
    ClusterHealth Health, StatusResponse? Confirmed, IReadOnlyList<Member> Records, FigureHistory Figures)
{
    /// <summary>The margins of the parts.</summary>
    public IReadOnlyList<PartMargin> Margins { get; } = [.. PartMargin.Of(Health)];

    /// <summary>What the member can say about requests.</summary>
    public ClusterCondition Condition =>
        Judge(Confirmed is not null, Health.HasMajority, [.. Margins.Select(margin => margin.Writes)]);

    /// <summary>
    /// Decides what to say. Members believe in a hung leader until their election timeouts end, so their reports count
    /// only together with a confirmed read.
    /// </summary>
    public static ClusterCondition Judge(bool isReadConfirmed, bool hasMajority, string[] writesOfParts)
    {
        if (!isReadConfirmed)
        {
            return hasMajority ? ClusterCondition.NoLeader : ClusterCondition.NoMajority;
        }

        if (!hasMajority)
        {
            return ClusterCondition.Unknown;
        }

        if (writesOfParts.Contains("refused"))
        {
            return ClusterCondition.WritesFail;
        }

        return writesOfParts.Contains("limited") ? ClusterCondition.WritesLimited : ClusterCondition.Working;
    }

    /// <summary>Whether a member has answered.</summary>
    public bool Answers(ulong member) => Health.Reports.ContainsKey(member);
}
