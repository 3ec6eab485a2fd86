using System.Text;
using System.Text.Json;
using Sampan.Base;
using Sampan.Mvcc;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises an alarm while instances reject the release of a configuration document, for example because they cannot
/// decrypt a secret. They keep running with their earlier values, so nothing else fails. For one term of the leader.
/// </summary>
internal sealed class ConfigurationChecks(
    AlarmKeys keys, Func<CancellationToken, Task<MvccView>> readKeys, TimeProvider time) : IAlarmChecks
{
    private const int InstancesMax = 10_000;
    private const int DocumentsMax = 100;

    // A rejection must be seen twice, because the person who published the release usually corrects it at once.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(30);

    private readonly string _prefix = keys.ItemsOf("config.rejected");
    private readonly KeyRange _records = KeyRange.Prefix(Encoding.UTF8.GetBytes($"{keys.Root}/applied/"));
    private long? _checkedAt;
    private HashSet<string> _seen = [with(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        if (_checkedAt is { } last && time.GetElapsedTime(last) < _interval)
        {
            return [];
        }

        _checkedAt = time.GetTimestamp();
        using var view = await readKeys(cancellation).ConfigureAwait(false);
        var records = new List<KeyVersion>();
        view.Range(_records, view.Revision, InstancesMax, records, out _);
        var rejected = records.SelectMany(record => RejectedBy(record.Value)).Distinct(StringComparer.Ordinal)
            .Take(DocumentsMax).ToDictionary(document => _prefix + document, TextOf, StringComparer.Ordinal);
        KeyValuePair<string, string>[] changes =
        [
            .. rejected.Where(alarm => _seen.Contains(alarm.Key) && !stored.Contains(alarm.Key)),
            .. stored.Where(key => key.StartsWith(_prefix, StringComparison.Ordinal) && !rejected.ContainsKey(key))
                .Select(key => KeyValuePair.Create(key, string.Empty)),
        ];
        _seen = [with(StringComparer.Ordinal), .. rejected.Keys];
        return changes;
    }

    // The reason can quote a value, so it is not sent to the receivers of alarms.
    private string TextOf(string document) =>
        $"Instances reject the newest release of {document}, and keep their earlier values. "
        + $"`sampan config status {document}{keys.RootOption}` shows the reason.";

    private static string[] RejectedBy(ReadOnlyMemory<byte> record)
    {
        try
        {
            using var parsed = JsonDocument.Parse(record);
            return parsed.RootElement.TryGetProperty("rejected", out var rejected)
                ? [.. rejected.EnumerateObject().Select(document => document.Name).Where(AlarmKeys.IsName)]
                : [];
        }
        catch (JsonException)
        {
            // `sampan config status` warns about a wrong record.
            return [];
        }
        catch (InvalidOperationException)
        {
            // The record is JSON, but has another structure.
            return [];
        }
    }
}
