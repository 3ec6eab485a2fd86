using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging;
using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;
using Sampan.Server.Health;
using Sampan.Server.Options;

namespace Sampan.Server.Alarms;

/// <summary>
/// Notices services and alarms under a root whose alarms this member does not send. Keys that only look like alarms add
/// no root: they may belong to other software, and their values would reach a chat.
/// </summary>
/// <param name="watched">The roots whose alarms the member sends.</param>
/// <param name="services">Adds the roots that have services; null if the setting lists the roots.</param>
/// <param name="logger">The log.</param>
internal sealed class UnwatchedRoots(WatchedRoots watched, ServiceRoots? services, ILogger logger) : IRevisionObserver
{
    private const int KeysMax = 100, KeyBytesMax = 1024;

    // The root of each key. Only the thread that applies commands changes the two collections.
    private readonly ConcurrentDictionary<string, string> _found = new(StringComparer.Ordinal);
    private readonly HashSet<string> _logged = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public void OnReset(long revision) => _found.Clear();

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        foreach (var change in changes.Span)
        {
            // Kubernetes has resources with these names.
            var key = change.Version.Key.Span;
            if (key is [(byte)'/', ..] and { Length: <= KeyBytesMax } && !key.StartsWith("/registry/"u8)
                && Math.Max(key.IndexOf("/alarms/"u8), key.IndexOf("/services/"u8)) > 0)
            {
                Notice(Encoding.UTF8.GetString(key), change.Version);
            }
        }
    }

    /// <summary>Returns the problems. They contain no keys, so only the log names the roots. Any thread.</summary>
    public IEnumerable<Problem> FindProblems(string member)
    {
        if (_found.Values.Any(root => !watched.Contains(root)))
        {
            yield return new(
                "root_unwatched", Severity.Note, "alarms",
                $"Applications use a root whose alarms member {member} does not send. Its log names the root.",
                $"List all your roots in the setting {AlarmRoots.Name} of all members.");
        }
    }

    private void Notice(string key, KeyVersion version)
    {
        if (version.IsTombstone)
        {
            _found.TryRemove(key, out _);
            return;
        }

        var serviceRoot = ServiceRoots.RootOf(version);
        if (serviceRoot is not null && services?.TryAdd(serviceRoot) == true)
        {
            return;
        }

        var parts = key.Split('/');
        var isOfPackages = serviceRoot is not null || parts is [_, _, .., "alarms", _, _];
        if (!isOfPackages || _found.Count == KeysMax)
        {
            return;
        }

        // A saga or a scheduler can be named "alarms".
        var root = string.Join('/', parts[..^3]);
        var isBelowWatched = watched.All.Any(one => key.StartsWith($"{one.Root}/", StringComparison.Ordinal));
        var isWatched = watched.Contains(root) || (serviceRoot is null && isBelowWatched);
        if (!isWatched && _found.TryAdd(key, root) && _logged.Count < KeysMax && _logged.Add(root))
        {
            Log.RootUnwatched(logger, PlainText.Name(root));
        }
    }
}
