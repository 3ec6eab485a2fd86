using Sampan.Model;

namespace Sampan.Raft.Elections;

/// <summary>
/// When a voter campaigns after the leader's process ended, relative to the other voters. They are ordered by priority,
/// then by replica ID. The order of the IDs is rotated by the group ID, so that the next leaders of many groups are on
/// different stores.
/// </summary>
/// <param name="Position">How many of the other voters campaign before this one.</param>
/// <param name="Voters">The number of voters without the leader.</param>
internal readonly record struct CampaignOrder(int Position, int Voters)
{
    /// <summary>The order for a voter after the end of this leader.</summary>
    public static CampaignOrder Of(ReplicaOptions options, ReplicaId leader, Configuration configuration)
    {
        var members = configuration.Members;
        var own = (Priority: 0, Place: 0);
        for (var i = 0; i < members.Length; i++)
        {
            own = members[i].Replica == options.Replica ? KeyOf(i) : own;
        }

        var (position, voters) = (0, 1);
        for (var i = 0; i < members.Length; i++)
        {
            var other = members[i].Replica;
            if (other != options.Replica && other != leader && configuration.IsVoter(other))
            {
                voters++;
                position += KeyOf(i).CompareTo(own) < 0 ? 1 : 0;
            }
        }

        return new CampaignOrder(position, voters);

        (int Priority, int Place) KeyOf(int i) => (
            -configuration.Members[i].Priority,
            (int)(((ulong)i + options.Group.Value) % (ulong)configuration.Members.Length));
    }
}
