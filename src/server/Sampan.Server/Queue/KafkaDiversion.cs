using System.Net.Sockets;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;

namespace Sampan.Server.Queue;

/// <summary>
/// Closes the connections of Kafka clients while this member's log does not advance, or while it is cut off. Kafka has
/// no error for that: a client asks the same broker for metadata until the connection fails. Any thread.
/// </summary>
internal sealed class KafkaDiversion(StoreHost host)
{
    // Three election timeouts.
    private const int LeaderlessChecksMax = 6;

    // Guards the fields below. A socket is not disposed while it is in the set.
    private readonly Lock _gate = new();
    private readonly HashSet<Socket> _open = [];
    private long _leaderlessChecks;
    private string? _reason;

    /// <summary>Adds a new connection of any listener, or returns why it is refused.</summary>
    public string? TryAdd(Socket socket, int connectionsMax)
    {
        lock (_gate)
        {
            if (_open.Count >= connectionsMax)
            {
                return $"the member has its limit of {connectionsMax} Kafka connections";
            }

            if (_reason is null)
            {
                _open.Add(socket);
            }

            return _reason;
        }
    }

    /// <summary>Removes a connection, before its socket is disposed.</summary>
    public void Remove(Socket socket)
    {
        lock (_gate)
        {
            _open.Remove(socket);
        }
    }

    /// <summary>Checks the member once.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        // In a large cluster, a region can keep its majority without that of the cluster.
        var hasLeader = host.Statuses.Any(status => status.Leader != ReplicaId.None);
        lock (_gate)
        {
            _leaderlessChecks = hasLeader ? 0 : _leaderlessChecks + 1;
            _reason = _leaderlessChecks > LeaderlessChecksMax
                ? "this member reaches no majority"
                : host.Disk.FindDiversion(DiskState.Stopped);
            foreach (var socket in _reason is null ? [] : _open)
            {
                Close(socket);
            }
        }

        return Task.CompletedTask;
    }

    private static void Close(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // The connection is already closed.
        }
    }
}
