using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Hosting;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>Stops the start of a renamed service whose transactional handler would handle its messages again.</summary>
/// <remarks>
/// The database may be unavailable, lack its tables, or need a tenant. The application then starts, because the inbox
/// makes the same check before the first message in each database.
/// </remarks>
internal sealed class GroupCheck(IHandlerCall handler, TimeProvider time) : IHostedService
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (handler is not { Group: { } group, Transaction.Loop: var loop })
        {
            return;
        }

        using var limit = new CancellationTokenSource(_limit, time);
        using var link = cancellationToken.Register(limit.Cancel);
        var stop = limit.Token;
        var failure = await Failures.OfAsync(RecordAsync().WaitAsync(stop)).ConfigureAwait(false);
        if (failure is RenamedServiceException)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        async Task RecordAsync()
        {
            // A driver can block its thread while it waits for a lock.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await loop.RecordAsync(group, stop).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
