using Sampan.Model;
using Sampan.Placement;
using Sampan.Regions.Storage;
using Sampan.Server.Health;
using Sampan.Server.Parts;

namespace Sampan.Server.Damage;

/// <summary>
/// Replaces a damaged database of the key-value store with copies from other members. All regions of a member share
/// the database, and a replica gets a new state only when it starts. So the member restarts when that is safe. Any
/// thread.
/// </summary>
internal sealed class KeyRepair(MemberCore member)
{
    private readonly RegionDatabase _database = member.Regions.Database;
    private readonly string _name = member.Options.Name;

    // Only the job sets these flags. If another thread sees one late, a problem is listed for a moment longer.
    private bool _isSetAsideDeleted;
    private bool _isLogged;

    // Only the job replaces it, with a complete set. It is null until the job has read all regions.
    private HashSet<GroupId>? _intact;

    /// <summary>The interval between two checks.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether a request or the background check has found damage.</summary>
    public bool IsDamaged => _database.IsDamaged;

    private string? SetAside => _isSetAsideDeleted ? null : Path.GetFileName(_database.SetAsideFolder);

    // Otherwise a disk that keeps damaging data would fill up with old databases.
    private bool MayRestart => member.Restart is not null && SetAside is null && !member.Host.IsShortOfSpace;

    /// <summary>Returns <see cref="MemberReport.Copies"/>.</summary>
    public KeyCopy[] DescribeCopies()
    {
        var (isDamaged, intact) = (IsDamaged, _intact);
        return
        [
            .. from status in member.Host.Statuses
               where RegionNumber.Of(status.Group) is > 0 and var region && !RegionNumber.IsQueue(region)
               let isRejected = _database.FindRejection(status.Group) is not null
               let mayBeDamaged = isRejected || (isDamaged && intact?.Contains(status.Group) != true)
               where mayBeDamaged || status.Failure is not null || status.Leader == ReplicaId.None
               select new KeyCopy(status.Group, status.LastIndex, mayBeDamaged),
        ];
    }

    /// <summary>Describes the damage, or the folder that remains after a repair.</summary>
    public Problem? FindProblem()
    {
        if (!IsDamaged)
        {
            return SetAside is not { } folder ? null : new(
                "keys_replaced", Severity.Note, _name, $"Member {_name} has moved damaged keys to the folder {folder}.",
                "Check the disk. When all regions are available and no member is behind, delete the folder.");
        }

        var text = $"Member {_name} has found damage in the files of the key-value store.";
        if (!MayRestart)
        {
            var advice = SetAside is { } old
                ? $"Replace the disk. To let the member repair itself once more, delete its folder {old}."
                : $"If other members have intact copies, run `sampan member replace {_name}`. Otherwise restore a "
                    + "backup.";
            return new("file_damaged", Severity.Warning, _name, text, advice);
        }

        return new(
            "keys_damaged", Severity.Warning, _name, text,
            "It copies its regions again when the other members run and have intact copies. If a region has no such "
            + "copy, restore a backup.");
    }

    /// <summary>Requests the restart if it is needed and safe.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        if (SetAside is not null && _database.SetAsideFolder is { } path && !member.Host.Disk.IsStalled)
        {
            _isSetAsideDeleted = !member.Files.DirectoryExists(path);
        }

        if (!_isLogged && _database.Damage is { } damage)
        {
            _isLogged = true;
            Log.FileDamaged(member.Logger, Path.Combine(_database.DataPath, "regions"), damage);
        }

        if (!IsDamaged)
        {
            _intact = null;
        }
        else if (MayRestart && await IsRepairerAsync(stopping).ConfigureAwait(false))
        {
            _database.MarkDamaged();
            Log.RestartsForKeys(member.Logger);
            member.Restart?.Invoke();
        }
        else if (_intact is null)
        {
            // If all members are damaged, one of them can only repair itself from the intact regions of the others.
            await member.Host.RunBlockingAsync("key-check", () => FindIntact(stopping)).ConfigureAwait(false);
        }
    }

    private async Task<bool> IsRepairerAsync(CancellationToken stopping) =>
        (await member.Cluster.Survey.ReadAsync(stopping).ConfigureAwait(false)).FindKeyRepairer()
            == member.Options.Self.Id;

    private bool FindIntact(CancellationToken stopping)
    {
        var regions = member.Regions.Machines.All.Select(region => region.Key);
        _intact = [.. regions.Where(region => _database.IsIntact(region, stopping))];
        return true;
    }
}
