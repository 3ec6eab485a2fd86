using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>
/// Finds commands in the log that the classes of this version read only in part. Only the thread that applies commands
/// uses it.
/// </summary>
internal sealed class UnreadCheck(GuardRules rules, ReplicaTrust trust, IGuardHost host, ReplayCheck replay)
{
    private const int InspectedMax = 4096;

    // Each session belongs to one process, and so to one version of the commands.
    private readonly HashSet<(StoredType Type, ulong Session)> _inspected = [];
    private readonly HashSet<StoredType> _reported = [];
    private readonly Dictionary<StoredType, JsonScan> _scans = [];
    private (StoredType? Type, ulong Session) _lastInspected;

    /// <summary>Raises a doubt if a command may have lost data, and throws if a property was renamed.</summary>
    public void Inspect(StoredType type, in Command entry)
    {
        if (_inspected.Count >= InspectedMax)
        {
            _inspected.Clear();
        }

        // The record shows what a replayed command has done.
        var mayLose = !replay.IsPending && (replay.IsEarlier(entry) || host.HasOtherShape(type));
        RequestFormat.TryReadCommand(RequestFormat.WithoutId(entry.Payload.Span), out var position);
        var isKnown = _lastInspected == (type, position.Session) || !_inspected.Add((type, position.Session));
        _lastInspected = (type, position.Session);
        if (isKnown && !mayLose)
        {
            return;
        }

        var scan = _scans.GetValueOrDefault(type) ?? (_scans[type] = new JsonScan(type.Json));
        scan.Run(new(RequestFormat.JsonOf(entry.Payload)));

        // A sender that knew this store has removed the properties with initial values, so any value can be data.
        if (mayLose && scan.Unknown is not null)
        {
            trust.Raise(TrustEvent.Found, Doubts.ReadInPart);
        }

        if (scan.Unknown is not (var name, { } added) || !_reported.Add(type))
        {
            return;
        }

        const string Remedy = "If you renamed the property, keep its stored name with [JsonPropertyName], and restart "
            + "the store.";
        var found = $"The log has a command \"{type.Text}\" with {name} instead of {added}";
        if (!rules.AcceptsChanges)
        {
            throw new InvalidDataException(
                $"{found}. Nothing is lost. {Remedy} To apply it without that value, {rules.HowToAccept}.");
        }

        trust.Note($"{found}, so the command runs without that value. {Remedy}");
    }
}
