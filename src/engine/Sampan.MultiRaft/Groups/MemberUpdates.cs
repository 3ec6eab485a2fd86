using Sampan.Model;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Groups;

/// <summary>What a leader adds to its configuration: incarnations and addresses of the members' stores.</summary>
internal static class MemberUpdates
{
    /// <summary>
    /// Whether the configuration contains all that is known. Otherwise <paramref name="updates"/> has the changes to
    /// try, in this order: all at once; then, if the addresses are too long for the configuration, fewer.
    /// </summary>
    public static bool IsComplete(
        Configuration newest, IReadOnlyList<RecordedStore> known, out List<List<MemberChange>> updates)
    {
        var located = new List<MemberChange>();
        var bound = new List<MemberChange>();
        foreach (var member in newest.Members)
        {
            foreach (var store in known)
            {
                if (member.Store == store.Store)
                {
                    var next = member.Incarnation.IsBound ? member : member with { Incarnation = store.Incarnation };
                    var isLocated = next.Incarnation == store.Incarnation && store.Address is not null;
                    Add(bound, member, next);
                    Add(located, member, isLocated ? next with { Address = store.Address } : next);
                }
            }
        }

        updates =
        [
            located, .. located.Select(step => new List<MemberChange> { step }),
            bound, .. bound.Select(step => new List<MemberChange> { step }),
        ];
        return located.Count == 0;
    }

    private static void Add(List<MemberChange> steps, Member member, Member next)
    {
        if (next != member)
        {
            steps.Add(new MemberChange(MemberChangeKind.Update, next));
        }
    }
}
