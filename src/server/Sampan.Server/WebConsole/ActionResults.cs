using System.Security.Cryptography;
using System.Text;
using Sampan.Wire.Page;

namespace Sampan.Server.WebConsole;

/// <summary>
/// Remembers the results of the latest changes, so that a request that is sent again gets the first result. Another
/// member refuses such a request, because the first one has changed the revision that it names. Any thread.
/// </summary>
internal sealed class ActionResults
{
    private const int ResultsMax = 1000;

    // Guards the results.
    private readonly Lock _gate = new();
    private readonly OrderedDictionary<string, Lazy<Task<string>>> _results = new(StringComparer.Ordinal);

    /// <summary>Runs a change, unless the same user has sent the same request, and that has not failed.</summary>
    public Task<string> RunOnceAsync(string? user, ViewQuestion question, Func<Task<string>> run)
    {
        var key = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{question} {user}")));
        Lazy<Task<string>>? result;
        lock (_gate)
        {
            if (!_results.TryGetValue(key, out result) || HasFailed(result))
            {
                result = new(run);
                _results[key] = result;
            }

            if (_results.Count > ResultsMax)
            {
                _results.RemoveAt(0);
            }
        }

        return result.Value;
    }

    private static bool HasFailed(Lazy<Task<string>> result) =>
        result is { IsValueCreated: true, Value: { IsCompleted: true, IsCompletedSuccessfully: false } };
}
