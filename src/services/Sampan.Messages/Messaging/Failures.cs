namespace Sampan.Messaging;

/// <summary>Turns the exceptions of an application's code into values.</summary>
internal static class Failures
{
    /// <summary>Waits for a task, and returns its exception; null if it has succeeded.</summary>
    public static async Task<Exception?> OfAsync(Task task)
    {
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompletedSuccessfully ? null : task.Exception?.InnerException ?? new TaskCanceledException(task);
    }
}
