using System.Text;
using Microsoft.AspNetCore.Http;

namespace Sampan.Server.Endpoints;

/// <summary>
/// The checks for probes, with the names of etcd 3.6: <c>/livez</c> tells whether a restart could help, and
/// <c>/readyz</c> whether this store can serve clients. Each check also has a path of its own.
/// </summary>
internal sealed class HealthChecks
{
    private const string Live = "/livez";
    private const string Ready = "/readyz";

    // It runs only on request, because it can keep a new member unready for as long as it receives its data.
    private const string CaughtUp = "caught_up";

    // It runs only at its own path, because a learner is never ready.
    private const string LearnerCaughtUp = "learner_caught_up";

    private readonly StoreHealth _health;
    private readonly TimeSpan _timeLimit;
    private readonly Dictionary<string, (string Name, Func<CancellationToken, Task<string>> Check)[]> _groups;

    /// <summary>Creates the checks. Each may take as long as a request.</summary>
    public HealthChecks(StoreHealth health, ClusterEndpoints cluster, TimeSpan timeLimit)
    {
        _health = health;
        _timeLimit = timeLimit;
        _groups = new(StringComparer.Ordinal)
        {
            [Live] = [("serializable_read", ended => _health.StallAsync(_timeLimit, ended))],
            [Ready] =
            [
                // A store that finds damaged data stops.
                ("data_corruption", _ => Task.FromResult(_health.HasFailed ? "STORE FAILED" : string.Empty)),
                ("serializable_read", ended => ReadAsync(isSerializable: true, ended)),
                ("linearizable_read", ended => _health.FindDiversion() is { } reason
                    ? Task.FromResult(reason)
                    : ReadAsync(isSerializable: false, ended)),
                ("non_learner", _ => Task.FromResult(_health.IsLearner ? "not supported for learner" : string.Empty)),
                (CaughtUp, cluster.CheckCaughtUpAsync),
                (LearnerCaughtUp, cluster.CheckLearnerAsync),
            ],
        };
    }

    /// <summary>Whether a path belongs to the checks.</summary>
    public bool Has(string path) => Find(path).Length > 0;

    /// <summary>Runs the checks of a path. Returns the status and the text of the response.</summary>
    public async Task<(int Status, string Text)> RunAsync(
        string path, IQueryCollection query, CancellationToken cancellation)
    {
        if (query["include"].FirstOrDefault(name => name is not CaughtUp) is { } unknown)
        {
            return (
                StatusCodes.Status400BadRequest, $"include is '{PlainText.Name(unknown)}'; it must be {CaughtUp}\n");
        }

        var text = new StringBuilder();
        var isFailed = false;
        foreach (var (name, check) in Find(path))
        {
            var isWanted = path is not Ready
                || (name is CaughtUp ? query.ContainsKey("include") : name is not LearnerCaughtUp);
            if (isWanted && !query["exclude"].Contains(name, StringComparer.Ordinal))
            {
                var problem = await check(cancellation).ConfigureAwait(false);
                isFailed |= problem.Length > 0;
                text.Append(problem.Length > 0 ? $"[-]{name} failed: {problem}\n" : $"[+]{name} ok\n");
            }
        }

        return isFailed
            ? (StatusCodes.Status503ServiceUnavailable, text.ToString())
            : (StatusCodes.Status200OK, query.ContainsKey("verbose") ? $"{text}ok\n" : "ok\n");
    }

    private (string Name, Func<CancellationToken, Task<string>> Check)[] Find(string path)
    {
        var slash = path.LastIndexOf('/');
        return _groups.TryGetValue(path, out var all) ? all
            : slash > 0 && _groups.TryGetValue(path[..slash], out all)
                ? [.. all.Where(one => string.Equals(one.Name, path[(slash + 1)..], StringComparison.Ordinal))]
                : [];
    }

    private Task<string> ReadAsync(bool isSerializable, CancellationToken cancellation) =>
        _health.ProblemAsync(isSerializable, isQuotaExcluded: true, _timeLimit, cancellation);
}
