using System.CommandLine;
using Sampan.Cli.Output;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Cli.Groups;

/// <summary>Shows the status of a group.</summary>
internal static class GroupView
{
    /// <summary>
    /// Writes the members as a table. Returns the exit code: 1 without a leader, or if the group failed.
    /// </summary>
    public static async Task<int> ShowAsync(GroupStatus status, InvocationConfiguration console)
    {
        var table = Printing.Table("store", "replica", "role", "address", "priority", "contact", "lag");
        var members = status.Configuration;
        foreach (var member in members.Members)
        {
            var seen = status.Members.FirstOrDefault(one => one.Store == member.Store);
            table.AddTexts(
                $"{member.Store}",
                $"{member.Replica}",
                RoleOf(member.Replica, status),
                member.Address ?? string.Empty,
                $"{member.Priority}",
                ContactOf(seen),
                seen?.Lag is { } lag ? $"{lag}" : "?");
        }

        Printing.Console(console.Output).Write(table);
        var answering = members.TryGetMember(status.Replica, out var self)
            ? $"store {self.Store}"
            : "a store that is no longer a member";
        await console.Output.WriteLineAsync(
            $"Term {status.Term}, answer of {answering}: {status.AppliedIndex} of {status.CommitIndex} committed "
            + "entries applied.");
        var problem = status.Failure is { } failure ? $"the group is stopped on {answering}: {failure.TrimEnd('.')}"
            : status.Leader == ReplicaId.None ? "the group has no leader"
            : null;
        return problem is null ? 0 : await Running.FailAsync(console, $"{problem}.");
    }

    private static string ContactOf(MemberStatus? member) => member switch
    {
        null => "?",
        { SinceContact: { } since } => since == TimeSpan.Zero ? "now" : $"{(long)since.TotalSeconds} s ago",
        _ => "never",
    };

    private static string RoleOf(ReplicaId replica, GroupStatus status) =>
        replica == status.Leader ? "leader"
        : status.Configuration.IsLearner(replica) ? "learner"
        : status.Configuration.IsIncomingVoter(replica) ? "voter"
        : "leaving";
}
