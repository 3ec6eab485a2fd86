using Sampan.Base;

namespace Sampan.Inbox;

/// <summary>
/// Notices that one request, step or handler uses the same inbox twice. The inbox takes the second use for a duplicate,
/// and skips its work. Any thread.
/// </summary>
internal sealed class InboxUses(IServiceProvider services)
{
    /// <summary>Explains a success that <see cref="HidesFailure"/> refuses.</summary>
    public const string Unfinished = "The step reports success, although its inbox call has failed or was not awaited. "
        + "Let the exception pass, or throw a SagaRefusedException in the work.";

    // Guards the set.
    private readonly Lock _gate = new();
    private readonly HashSet<(string Place, string? Record)> _done = [];

    /// <summary>The services of the application.</summary>
    public IServiceProvider Services => services;

    /// <summary>Whether the last use has not answered, because it still runs or has thrown.</summary>
    public bool IsOpen { get; set; }

    /// <summary>
    /// Asks the caller to repeat the whole call in a new scope, and returns whether it will. Null if it never does.
    /// </summary>
    public Func<Task<bool>>? TryAbandonAsync { private get; init; }

    /// <summary>The conflict because of which the whole call is repeated, however its code ends.</summary>
    public Exception? Conflict { get; private set; }

    /// <summary>Returns the uses of a handler or a step in code, whose caller checks <see cref="Conflict"/>.</summary>
    public static InboxUses Repeatable(IServiceProvider services) =>
        new(services) { TryAbandonAsync = () => Task.FromResult(true) };

    /// <summary>
    /// Returns whether the whole call is repeated after a conflict. Its scoped services can keep what the failed work
    /// has put into them, such as domain events, so the work must not run again with them.
    /// </summary>
    public async Task<bool> TryRepeatAsync(Exception conflict)
    {
        if (TryAbandonAsync is not null && await TryAbandonAsync().ConfigureAwait(false))
        {
            Conflict = conflict;
        }

        return Conflict is not null;
    }

    /// <summary>Throws if the call is going to be repeated.</summary>
    public void RequireNoConflict()
    {
        if (Conflict is not null)
        {
            throw new InvalidOperationException(
                "The transaction of the inbox had a conflict, so the whole call is repeated in a new scope.", Conflict);
        }
    }

    /// <summary>Whether a refusal needs the undo of its step, because a failed commit can have succeeded.</summary>
    public bool NeedsUndo => IsOpen
        && SampanSagaExtensions.DefaultsOf(services).Has(DefaultCase.RefusalAfterUnknownOutcome);

    /// <summary>Returns whether a success that the code reports now must count as an error.</summary>
    public bool HidesFailure() =>
        IsOpen && Mistakes.IsRefused(services, DefaultCase.SuccessAfterInboxError, Unfinished);

    /// <summary>Adds a use that the inbox has answered as done. Throws or logs if it is a second one.</summary>
    /// <param name="call">The call.</param>
    /// <param name="place">The database, or the key.</param>
    /// <param name="record">
    /// Null if the work has run. Otherwise, it tells the record that was found from those in other schemas.
    /// </param>
    public void Add(SagaCall call, string place, string? record)
    {
        lock (_gate)
        {
            // When the caller retries, both uses find the record, and the mistake must not pass then.
            var isSecond = !_done.Add((place, record)) || _done.Contains((place, null));
            if (record is null || !isSecond)
            {
                return;
            }
        }

        Mistakes.Report(
            services,
            DefaultCase.SecondInboxUse,
            $"The inbox was called twice for {PlainText.Line(call.Key)}, and has skipped the second delegate as a "
            + "duplicate. Do all work for a database in one call.");
    }
}
