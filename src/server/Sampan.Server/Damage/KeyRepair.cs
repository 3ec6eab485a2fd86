using Sampan.Io;
using Sampan.Regions.Storage;
using Sampan.Server.Health;
using Sampan.Server.Parts;

namespace Sampan.Server.Damage;

/// <summary>
/// Replaces a damaged database of the key-value store with copies from other members. All regions of a member share
/// the database, and a replica gets a new state only when it starts. So the member restarts when that is safe. Any
/// thread.
/// </summary>
internal sealed class KeyRepair(ServerMember member, FileCheckJob checks, IFileSystem files)
{
    private readonly RegionDatabase _database = member.KeyValues.Store.Database;
    private readonly string _name = member.Options.Name;

    // Only the job sets these flags. If another thread sees one late, a problem is listed for a moment longer.
    private bool _isSetAsideDeleted;
    private bool _isLogged;

    /// <summary>The interval between two checks.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether a request or the background check has found damage.</summary>
    public bool IsDamaged => _database.Damage is not null || checks.Damaged.Any(one => one.Kind == DamageKind.Keys);

    private string? SetAside => _isSetAsideDeleted ? null : Path.GetFileName(_database.SetAsideFolder);

    // Otherwise a disk that keeps damaging data would fill up with old databases.
    private bool MayRestart => member.Restart is not null && SetAside is null && !member.Host.IsShortOfSpace;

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
        return MayRestart
            ? new("keys_damaged", Severity.Warning, _name, text,
                "It restarts and copies its regions when the other members can replace it, so start all of them. If no "
                + "member has an intact copy, restore a backup.")
            : new("file_damaged", Severity.Warning, _name, text,
                $"Check the disk. If other members have intact copies, run `sampan member replace {_name}`. Otherwise "
                + "restore a backup.");
    }

    /// <summary>Requests the restart if it is needed and safe.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        if (SetAside is not null && _database.SetAsideFolder is { } path && !member.Host.Disk.IsStalled)
        {
            _isSetAsideDeleted = !files.DirectoryExists(path);
        }

        if (!_isLogged && _database.Damage is { } damage)
        {
            _isLogged = true;
            Log.FileDamaged(member.Logger, Path.Combine(_database.DataPath, "regions"), damage);
        }

        if (IsDamaged && MayRestart
            && (await member.Cluster.Survey.ReadAsync(stopping).ConfigureAwait(false)).FindKeyRepairer() is { } repairer
            && repairer == member.Options.Self.Id)
        {
            _database.MarkDamaged();
            Log.RestartsForKeys(member.Logger);
            member.Restart?.Invoke();
        }
    }
}
