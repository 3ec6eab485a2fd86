using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Rescue;

/// <summary>
/// Gives each key one owner again, after regions have lost their majority, or after <c>sampan recover</c> has left them
/// at different points in time. Each step is found from the present state, so a rescue continues after any failure.
/// </summary>
/// <remarks>
/// Of all regions that claim a key, the one with the highest version got it last (I-86), and has its newest value. No
/// step changes which value this is: 1. A region deletes only keys that one with a higher version has. 2. Its version
/// rises only if no such region has any of its keys. 3. It copies keys only from the region with the highest version.
/// </remarks>
internal static class RescueSteps
{
    /// <summary>Finds the next step; null if each key has one owner, which has a majority.</summary>
    /// <param name="claims">The states of all regions that have a replica, at one point in time.</param>
    /// <param name="recovered">
    /// After a recovery, the version that all regions must reach, because clients can know versions that were lost.
    /// Then no moves are running. Otherwise 0.
    /// </param>
    public static RescueStep? FindNext(IReadOnlyList<RangeClaim> claims, ulong recovered)
    {
        var live = claims.Where(claim => !claim.IsLost).ToDictionary(claim => claim.Region);
        var parts = Divide(claims);
        var owned = parts.Where(part => part.Owner is not null).ToLookup(part => part.Owner?.Region, part => part.Keys);
        foreach (var claim in claims.Where(claim => !claim.IsLost))
        {
            // A move between two working regions ends as always.
            var move = claim.Report.Move;
            if (recovered == 0 && live.ContainsKey(move?.Target ?? default))
            {
                continue;
            }

            var keys = owned[claim.Region].ToArray();
            var kept = keys.Length == 0 ? default(KeyRange?) : keys[0].Join(keys[^1]);
            var isOwner = keys.Length <= 1;
            var hasOthers = claim.Report.Range is { } range && kept?.Includes(range) != true;
            if (move is not null || hasOthers || (isOwner && claim.Report.Version < recovered))
            {
                return new RescueStep.Repair(claim, kept, isOwner);
            }
        }

        // The owner before the keys gets them. So two leaders that repair at the same time choose the same region.
        var first = parts.FindIndex(part => IsSettled(part.Owner));
        var open = first > 0 ? first - 1 : parts.FindIndex(part => !IsSettled(part.Owner));
        if (open < 0)
        {
            return null;
        }

        var target = first < 0 ? claims.FirstOrDefault(claim => claim is { IsLost: false, Report.Range: null })
            : parts[first > 0 ? first : open - 1].Owner;
        return new RescueStep.Copy(target, parts[open].Keys, parts[open].Owner, IsBefore: first > 0);

        bool IsSettled(RangeClaim? owner) => owner is { IsLost: false } && owned[owner.Region].Count() == 1;
    }

    /// <summary>Lists the ranges that no region has.</summary>
    public static IEnumerable<KeyRange> FindMissing(IReadOnlyList<RangeClaim> claims) =>
        Divide(claims).Where(part => part.Owner is null).Select(part => part.Keys);

    // Divides all keys by the region with the highest version; null where there is none.
    private static List<(KeyRange Keys, RangeClaim? Owner)> Divide(IReadOnlyList<RangeClaim> claims)
    {
        var (table, byRegion) = (new RegionTable(), new Dictionary<GroupId, RangeClaim>());
        foreach (var claim in claims)
        {
            table.Add(new RegionRoute(claim.Region, claim.Report.Range, claim.Report.Version));
            byRegion.Add(claim.Region, claim);
        }

        var parts = new List<(KeyRange Keys, RangeClaim? Owner)>();
        KeyRange? rest = KeyRange.All;
        foreach (var (keys, region) in table.Owners)
        {
            if (rest is { } gap && gap.BeginsBefore(keys))
            {
                parts.Add((KeyRange.Between(gap.Start, keys.Start), null));
            }

            if (parts is [.., var last] && last.Owner?.Region == region)
            {
                parts[^1] = (last.Keys.Join(keys), last.Owner);
            }
            else
            {
                parts.Add((keys, byRegion[region]));
            }

            rest = keys.IsUnbounded ? null : KeyRange.From(keys.End);
        }

        return rest is { } end ? [.. parts, (end, null)] : parts;
    }
}
