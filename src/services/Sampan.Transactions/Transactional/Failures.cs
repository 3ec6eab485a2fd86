namespace Sampan.Transactional;

/// <summary>Turns the exceptions of an application's code into values.</summary>
internal static class Failures
{
    /// <summary>Waits for a task, and returns its exception; null if it has succeeded.</summary>
    public static async Task<Exception?> OfAsync(Task task)
    {
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!task.IsCanceled)
        {
            return task.Exception?.InnerException;
        }

        try
        {
            // A canceled task shows its exception only in this way. That of HttpClient tells which limit has passed.
            await task.ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException cancellation)
        {
            return cancellation;
        }
    }
}
