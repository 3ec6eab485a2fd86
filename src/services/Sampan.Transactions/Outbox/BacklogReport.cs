using Microsoft.Extensions.Logging;
using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>Reports how long the rows of one outbox have waited, whichever instance should send them.</summary>
/// <remarks>
/// Rows have no time, and clocks differ. So a stall begins with the highest ID that exists, and lasts until all rows up
/// to that ID are gone.
/// </remarks>
internal sealed class BacklogReport(Stalls stalls, ILogger logger, string subject, string database)
{
    private static readonly TimeSpan _logInterval = TimeSpan.FromSeconds(10);

    private long? _awaitedId;
    private long? _loggedAt;

    /// <summary>Takes the result of a pass.</summary>
    /// <param name="rows">The lowest and the highest ID; null if there are no rows, or if they are unknown.</param>
    /// <param name="failure">Why the database could not be used, or why a row was not sent.</param>
    /// <param name="otherRoot">The root of the first row, if that row belongs to another environment.</param>
    /// <param name="foreignWait">Why a row needs another service. That is normal, so only the alarm says it.</param>
    public void Update(
        (long First, long Last)? rows, string? failure, string? otherRoot = null, string? foreignWait = null)
    {
        if (rows is null ? failure is null : rows.Value.First > _awaitedId)
        {
            stalls.Set(OutboxRelay.Alarm, subject, text: null);
            _awaitedId = null;
        }

        if (rows is not null || failure is not null)
        {
            _awaitedId ??= rows?.Last;
            var cause = failure ?? foreignWait;
            var reason = cause ?? $"the row {rows?.First} of sampan_outbox has waited for more than a minute";
            if (cause is null && otherRoot is not null)
            {
                reason += $" for an instance with the Root {PlainText.Name(otherRoot)}";
            }

            stalls.Set(OutboxRelay.Alarm, subject, $"The outbox of {database} has a backlog: {reason}");
        }

        if (failure is not null && (_loggedAt is not { } last || stalls.Time.GetElapsedTime(last) >= _logInterval))
        {
            _loggedAt = stalls.Time.GetTimestamp();
            Log.NotRelayed(logger, database, PlainText.Line(failure));
        }
    }
}
