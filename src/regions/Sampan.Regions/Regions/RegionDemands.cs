using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>Tells a server what the request of a client demands, before the request runs.</summary>
internal static class RegionDemands
{
    /// <summary>The expected size of a page. It ends with the key that reaches its limit.</summary>
    public const int PageBytes = RegionLimits.PageBytes + (64 * 1024);

    /// <summary>Returns the expected size of a query's answer; 0 if most such answers are small.</summary>
    public static int BytesOfQuery(ReadOnlyMemory<byte> query) =>
        RegionFormat.SplitQuery(query).Kind is RegionQueryKind.Scan or RegionQueryKind.ScanBack
            or RegionQueryKind.ScanView
            ? PageBytes
            : 0;

    /// <summary>Returns the largest size of the previous values that a write returns.</summary>
    public static int BytesOfValues(int values) =>
        (int)Math.Min((long)values * RegionLimits.ValueBytesMax, RegionLimits.BytesMax);

    /// <summary>
    /// Returns how many values a command can return, and whether it only brings new work. A step that completes a write
    /// frees its keys, so it must not be refused. Neither must the opening of a session, which many writes share.
    /// </summary>
    public static (int Values, bool IsNew) OfCommand(ReadOnlyMemory<byte> command)
    {
        if (RegionFormat.StepsOf(command) is { } steps)
        {
            return (steps.Sum(static step => step.Operations.Count(ReturnsValue)), Array.TrueForAll(steps, IsNew));
        }

        return (RegionFormat.OperationsOf(command)?.Count(ReturnsValue) ?? 0, !RequestFormat.IsOpen(command.Span));
    }

    private static bool IsNew(TransactionStep step) =>
        step.Kind is TransactionStepKind.Write or TransactionStepKind.Prepare;

    // The previous value of an addition is a number.
    private static bool ReturnsValue(WriteOperation operation) =>
        operation.ReturnsPrevious && operation.Kind != OperationKind.Add;
}
