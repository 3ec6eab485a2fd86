namespace Sampan.Outbox;

/// <summary>Runs work as the relay does: without the tenant or the request of the caller.</summary>
internal static class Detached
{
    /// <summary>Starts the work.</summary>
    public static Task RunAsync(Func<Task> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return YieldAsync(work);
        }
    }

    private static async Task YieldAsync(Func<Task> work)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await work().ConfigureAwait(false);
    }
}
