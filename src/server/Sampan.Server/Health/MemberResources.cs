using Microsoft.AspNetCore.Connections;
using Sampan.Io;
using Sampan.Server.Endpoints;

namespace Sampan.Server.Health;

/// <summary>Finds out whether this member runs out of inodes or of connections for clients. Any thread.</summary>
internal sealed class MemberResources(string name)
{
    /// <summary>The interval between two readings of the inodes.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // A new segment, snapshot or partition needs several files.
    private const ulong InodesMin = 8, InodesLow = 1000;
    private const int UsedPercent = 80;

    // Guards the two counts.
    private readonly Lock _gate = new();
    private long _connections;
    private ulong _freeInodes = ulong.MaxValue;

    /// <summary>The most connections of clients.</summary>
    public long ConnectionsMax { get; init; } = ClientConnections.MaxOf(OpenFiles.GetLimit());

    /// <summary>Takes a reading of the disk. A small file system is not low on inodes while most are free.</summary>
    public Task NoteAsync((ulong Total, ulong Free)? inodes)
    {
        lock (_gate)
        {
            _freeInodes = inodes is var (total, free) && free < total / 10 ? free : ulong.MaxValue;
        }

        return Task.CompletedTask;
    }

    /// <summary>Counts a connection while it is served.</summary>
    public async Task CountAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        Add(1);
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            Add(-1);
        }
    }

    /// <summary>Returns the problems.</summary>
    public IEnumerable<Problem> Find()
    {
        var (connections, inodes) = Add(0);
        if (inodes < InodesLow)
        {
            yield return new(
                inodes < InodesMin ? "disk_full" : "disk_low",
                inodes < InodesMin ? Severity.Critical : Severity.Warning,
                name,
                $"The disk of member {name} has {inodes} free inodes. Without inodes, the member cannot create files.",
                "Delete files that do not belong to Sampan, or enlarge the disk. `df -i` shows the inodes.");
        }

        if (connections >= ConnectionsMax / 100.0 * UsedPercent)
        {
            yield return new(
                "limit", Severity.Warning, name,
                $"Member {name} has {connections} connections of clients. Above {ConnectionsMax}, it closes new ones.",
                "Find the client that has most with `ss -tn`, or raise the limit of open files (LimitNOFILE).");
        }
    }

    private (long Connections, ulong FreeInodes) Add(int connections)
    {
        lock (_gate)
        {
            return (_connections += connections, _freeInodes);
        }
    }
}
