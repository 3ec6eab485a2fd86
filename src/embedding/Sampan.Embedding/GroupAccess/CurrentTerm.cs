namespace Sampan.GroupAccess;

/// <summary>Tells the commands of one group whether their caller is work of its leader, and of which term.</summary>
internal sealed class CurrentTerm
{
    private readonly AsyncLocal<Call?> _call = new();

    /// <summary>
    /// The term of the calling work; null for other code. A timer or a shared loop that the work has happened to start
    /// inherits its context forever, so the term applies only until the work returns.
    /// </summary>
    public ulong? Token => _call.Value is { Returned.IsCompleted: false } call ? call.Token : null;

    /// <summary>Runs work, and all that it calls, with its term.</summary>
    public async Task RunAsync(Func<LeaderTerm, Task> work, LeaderTerm term)
    {
        var returned = new TaskCompletionSource();
        _call.Value = new Call(term.Token, returned.Task);
        try
        {
            await work(term).ConfigureAwait(false);
        }
        finally
        {
            returned.SetResult();
        }
    }

    private sealed record Call(ulong Token, Task Returned);
}
