using System.Globalization;
using Sampan.Placement;
using Sampan.Placement.State;
using Sampan.Sending;
using Sampan.Server.Discovery;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises an alarm for the keys and partitions of which a rescue or a recovery has found no copy, and for totals that
/// can be wrong. Only a person ends it, because the cluster looks healthy afterward. For one term of the leader.
/// </summary>
internal sealed class LossChecks(Func<PlacementState> getPlacement, Func<string, CancellationToken, Task<string?>> read)
    : IAlarmChecks
{
    /// <summary>Has the time of the last loss that raised the alarm, so that an ended alarm does not return.</summary>
    public const string ReportedKey = $"{StoreRegistry.Root}/reported-loss";

    private const string Alarm = "cluster.loss";

    // The text of an alarm is cut after 500 characters.
    private const int LossesLengthMax = 220;

    private long _reportedTicks;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        var state = getPlacement();
        if (state.Rescue > 0 || state.Decisions.FindLast(IsNewLoss) is not { } last)
        {
            return [];
        }

        var reported = await read(ReportedKey, cancellation).ConfigureAwait(false);
        _reportedTicks = long.TryParse(reported, CultureInfo.InvariantCulture, out var ticks) ? ticks : 0;
        var time = last.Time.UtcTicks.ToString(CultureInfo.InvariantCulture);
        var item = StoreAlarms.Keys.ItemsOf(Alarm) + time;
        return !IsNewLoss(last) ? []
            : stored.Contains(item) ? [new(ReportedKey, time)]
            : [new(item, TextOf(state.Decisions.FindAll(IsNewLoss)))];
    }

    // Receivers may have no right to see keys.
    private static string TextOf(List<Decision> losses)
    {
        var all = losses.Select(DataLoss.Of).ToArray();
        var partitions = all.Select(loss => loss?.Partitions).OfType<string>().ToArray();
        string?[] parts =
        [
            all.Contains(DataLoss.Keys) ? "keys of the key-value store" : null,
            partitions.Length > 0 ? $"the messages in the partitions {string.Join(", ", partitions)}" : null,
        ];
        var lost = PlainText.Line(string.Join(", and ", parts.OfType<string>()), LossesLengthMax);
        return (all.Contains(DataLoss.Totals) ? "Writes across regions can be incomplete: totals can be wrong. " : null)
            + (lost.Length > 0 ? $"This data is lost, because no member had a copy: {lost}. " : null)
            + "`sampan region history --limit 1000` has the details. After you have dealt with the loss: "
            + $"`sampan alarms end {Alarm}`";
    }

    // A recovery can repeat the numbers of decisions, but not their times.
    private bool IsNewLoss(Decision decision) =>
        decision.Time.UtcTicks > _reportedTicks && DataLoss.Of(decision) is not null;
}
