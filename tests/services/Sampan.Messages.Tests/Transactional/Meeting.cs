namespace Sampan.Messages.Tests.Transactional;

/// <summary>Makes the first two callers overlap. Later callers, such as their retries, pass at once.</summary>
internal sealed class Meeting
{
    private readonly TaskCompletionSource _met = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count;

    public int Count => _count;

    public Task JoinAsync()
    {
        if (Interlocked.Increment(ref _count) == 2)
        {
            _met.SetResult();
        }

        return _met.Task.WaitAsync(MessageApp.Limit);
    }
}
