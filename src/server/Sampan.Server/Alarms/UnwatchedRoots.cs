using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging;
using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;
using Sampan.Server.Health;
using Sampan.Server.Options;

namespace Sampan.Server.Alarms;

/// <summary>
/// Notices services and alarms under a root whose alarms this member does not send. It never sends them unasked: the
/// keys may belong to other software, and their values would reach a chat.
/// </summary>
internal sealed class UnwatchedRoots(string[] watched, ILogger logger) : IRevisionObserver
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
        if (!_found.IsEmpty)
        {
            yield return new(
                "root_unwatched", Severity.Note, "alarms",
                $"Applications use a root whose alarms member {member} does not send. Its log names the root.",
                $"Add the root to the setting {AlarmRoots.Name} of all members.");
        }
    }

    private void Notice(string key, KeyVersion version)
    {
        if (version.IsTombstone)
        {
            _found.TryRemove(key, out _);
            return;
        }

        var parts = key.Split('/');
        var isOfPackages = parts is [_, _, .., "alarms", _, _]
            || (parts is [_, _, .., "services", _, _] && version.Value.Span.StartsWith("{\"uris\":"u8));
        if (!isOfPackages || _found.Count == KeysMax)
        {
            return;
        }

        // A saga or a scheduler can be named "alarms".
        var root = string.Join('/', parts[..^3]);
        var isWatched = watched.Contains(root, StringComparer.Ordinal)
            || (parts[^3] is "alarms" && watched.Any(one => key.StartsWith($"{one}/", StringComparison.Ordinal)));
        if (!isWatched && _found.TryAdd(key, root) && _logged.Count < KeysMax && _logged.Add(root))
        {
            Log.RootUnwatched(logger, PlainText.Name(root));
        }
    }
}
