using Sampan.Base;

namespace Sampan.MultiRaft.Abstractions.Tests;

/// <summary>Purpose: callers that share an item of the queue continue once, and never wait for each other.</summary>
public sealed class CompletionRunTests : ICompletionQueue
{
    private readonly Queue<ICompletion> _queue = new();
    private readonly List<int> _ended = [];
    private int _repeats;

    [Theory]
    [InlineData(0, new[] { 0, 1, 2, 3 }, 2)]
    [InlineData(1, new[] { 1, 2, 3, 0 }, 3)]
    [InlineData(4, new[] { 3, 2, 1, 0 }, 4)]
    public void A_caller_that_blocks_leaves_the_rest_to_another_thread(int blocking, int[] ended, int items)
    {
        ICompletion[] callers = [.. Enumerable.Range(0, 4).Select(caller => new Caller(this, caller, blocking))];

        _queue.Enqueue(new CompletionRun(callers, this));
        Drain();

        Assert.Equal(ended, _ended);
        Assert.Equal(items, 1 + _repeats);
    }

    void ICompletionQueue.Enqueue(ICompletion completion)
    {
        _repeats++;
        _queue.Enqueue(completion);
    }

    private void Drain()
    {
        while (_queue.TryDequeue(out var completion))
        {
            completion.Complete();
        }
    }

    private sealed class Caller(CompletionRunTests test, int number, int blocking) : ICompletion
    {
        public void Complete()
        {
            if (number < blocking)
            {
                // Another thread works off the queue meanwhile.
                test.Drain();
            }

            test._ended.Add(number);
        }
    }
}
