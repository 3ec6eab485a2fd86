using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Handlers;

/// <summary>The work of the handlers, and all the ways in which it fails.</summary>
internal sealed class Database(World world, Books books)
{
    /// <summary>While it restarts, each call fails.</summary>
    public bool IsDown { get; set; }

    /// <summary>Whether single calls fail, hang, or lose the answer to their commit.</summary>
    public bool IsFlaky { get; set; }

    /// <summary>The keys whose calls all fail, and whether they do so by hanging.</summary>
    public Dictionary<int, bool> BrokenKeys { get; } = [];

    public async Task HandleAsync(Service service, string id, CancellationToken stop)
    {
        if (service.HasEnded)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, service.Time, CancellationToken.None);
        }

        var message = books.Begin(id, service);
        try
        {
            var hangs = BrokenKeys.GetValueOrDefault(message.Key) || (IsFlaky && world.Random.Chance(1, 100));
            var time = world.Random.Chance(1, 100) ? world.UpTo(2) : world.UpTo(0.02);
            await Task.Delay(hangs ? TimeSpan.FromHours(1) : TimeSpan.FromMilliseconds(1) + time, service.Time, stop);
            if (IsDown || BrokenKeys.ContainsKey(message.Key) || (IsFlaky && world.Random.Chance(1, 10)))
            {
                throw new IOException("The call has failed.");
            }

            if (message.IsRejected)
            {
                throw new RejectedMessageException();
            }

            books.AddEffect(message);
            if (IsFlaky && world.Random.Chance(1, 20))
            {
                throw new IOException("The connection has closed during the commit.");
            }

            books.ExpectNoRepeat(message);
        }
        finally
        {
            books.End(message, service);
        }
    }
}
