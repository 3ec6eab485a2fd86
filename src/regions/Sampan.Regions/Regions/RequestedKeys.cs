using Sampan.Base;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>
/// Keys that a client's request reads or changes, so that a service can check the permissions of its user.
/// </summary>
internal readonly record struct RequestedKeys(KeyRange Keys, bool IsWrite)
{
    /// <summary>
    /// Returns the keys of a request to a region or the placement group; null if it is not a request for keys. It is
    /// empty for what every client needs: to open a session, and to learn which region has a key and which keys stay
    /// together. A step with a revision above <paramref name="revisionMax"/> is not a request for keys.
    /// </summary>
    public static IReadOnlyList<RequestedKeys>? Of(
        GroupId group, ReadOnlyMemory<byte> request, bool isCommand, ulong revisionMax = ulong.MaxValue)
    {
        if (isCommand && RequestFormat.IsOpen(request.Span))
        {
            return [];
        }

        var isCommandOfSession = RequestFormat.TryReadCommand(request.Span, out _);
        var part = isCommand
            ? isCommandOfSession ? request[^RequestFormat.NamedPartOf(request.Span).Length..] : default
            : !request.IsEmpty && request.Span[0] == RequestFormat.Query ? request[1..] : default;
        if (group == RegionNumber.Placement)
        {
            // Clients of version 0.4 send are-kept-together and read-upgrade.
            var named = part.Span;
            var areRoutes = !isCommand && RequestFormat.TryReadName(ref named, out var name)
                && (name.SequenceEqual("read-routes"u8) || name.SequenceEqual("are-kept-together"u8)
                    || name.SequenceEqual("read-upgrade"u8) || name.SequenceEqual("read-sequence-floor"u8));
            return areRoutes ? [] : null;
        }

        var kind = RegionFormat.KindOf(part.Span);
        if (kind is 0 or byte.MaxValue)
        {
            return null;
        }

        if (isCommand && RegionFormat.StepsOf(request) is { } steps)
        {
            return Array.Exists(steps, step => IsOfMember(step) || step.Revision > revisionMax)
                ? null
                : [.. steps.SelectMany(Of)];
        }

        var body = new ByteReader(RegionFormat.BodyOf(part));
        return isCommand
            ? RegionFormat.OperationsOf(request) is { } writes ? Of(writes) : null
            : (RegionQueryKind)kind switch
            {
                RegionQueryKind.Get => [new(KeyRange.Of(body.Bytes().Span), IsWrite: false)],
                RegionQueryKind.GetEach => BatchFormat.TryReadKeys(body)
                    ?.Select(key => new RequestedKeys(KeyRange.Of(key.Span), IsWrite: false)).ToArray(),
                RegionQueryKind.Scan or RegionQueryKind.ScanBack or RegionQueryKind.ScanKeys or RegionQueryKind.Count =>
                    [new(RangeOf(body.Bytes(), body.Bytes()), IsWrite: false)],
                RegionQueryKind.ScanView when ViewFormat.RangeOf(body) is { } keys => [new(keys, IsWrite: false)],
                RegionQueryKind.Describe => [],
                _ => null,
            };
    }

    /// <summary>Returns the ranges of keys that a command for a region deletes.</summary>
    public static IEnumerable<KeyRange> DeletedRangesOf(ReadOnlyMemory<byte> command) =>
        RegionFormat.HasSteps(RegionFormat.SplitCommand(command).Kind)
            ? []
            : RegionFormat.OperationsOf(command)?.Where(write => write.Kind == OperationKind.DeleteRange)
                .Select(write => write.Keys) ?? [];

    private static KeyRange RangeOf(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> end) =>
        end.IsEmpty ? KeyRange.From(start) : KeyRange.Between(start, end);

    // Reservations have no ID that would protect them.
    private static bool IsOfMember(TransactionStep step) =>
        step.Kind == TransactionStepKind.Ask || (step.Kind == TransactionStepKind.Resolve && step.Id == 0);

    // The other steps only complete a write that was allowed. They need its ID, which no other user can guess. A
    // message needs the permission for its topic, which the caller checks, and none for a key.
    private static List<RequestedKeys> Of(TransactionStep step) =>
        step.Kind is TransactionStepKind.Prepare or TransactionStepKind.Decide or TransactionStepKind.Probe
        && !step.Home.Span.SequenceEqual(OutboxKeys.Next.Span)
            ? [.. Of(step.Operations), new(KeyRange.Of(step.Home.Span), step.ChangesHome)]
            : Of(step.Operations);

    private static List<RequestedKeys> Of(IEnumerable<WriteOperation> writes)
    {
        var keys = new List<RequestedKeys>();
        foreach (var write in writes.Where(static write => !write.IsSend))
        {
            keys.Add(new RequestedKeys(write.Keys, write.IsChange));
            if (write.ReturnsPrevious || write.Condition != ConditionKind.None)
            {
                keys.Add(new RequestedKeys(KeyRange.Of(write.Key.Span), IsWrite: false));
            }
        }

        return keys;
    }
}
