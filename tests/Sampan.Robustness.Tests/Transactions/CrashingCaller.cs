namespace Sampan.Robustness.Tests.Transactions;

/// <summary>A client that crashes in a write across regions: from one step on, it sends nothing anymore.</summary>
internal static class CrashingCaller
{
    /// <summary>The step after the intents are stored. The write never takes effect.</summary>
    public const byte BeforeDecision = 3;

    /// <summary>The step after the home, which is the first key, has decided.</summary>
    public const byte AfterDecision = 5;

    /// <summary>Returns the timestamp of the crash; null if the work did not need the step.</summary>
    public static async Task<long?> RunAsync(IEnumerable<string> addresses, byte step, Func<KeyValueStore, Task> work)
    {
        var crashed = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [.. addresses],
            RequestTimeout = TimeSpan.FromMinutes(1),
            Channel = channel => (channel.HttpHandler, channel.DisposeHttpClient) = (new Handler(step, crashed), true),
        });
        await await Task.WhenAny(crashed.Task, WorkAsync());
        return crashed.Task.IsCompleted ? await crashed.Task : null;

        async Task WorkAsync()
        {
            await work(client.KeyValues());
            await client.DisposeAsync();
        }
    }

    private sealed class Handler(byte step, TaskCompletionSource<long> crashed)
        : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        // The name of the command, the number of its steps, and their kind: see docs/internals/region-format.md.
        private readonly byte[] _command = [2, 1, 12, 1, 0, 0, 0, step];

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = request.Content is { } content ? await content.ReadAsByteArrayAsync(cancellationToken) : [];
            if (body.AsSpan().IndexOf(_command) >= 0)
            {
                crashed.TrySetResult(TimeProvider.System.GetTimestamp());
            }

            return crashed.Task.IsCompleted
                ? await new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellationToken)
                : await base.SendAsync(request, cancellationToken);
        }
    }
}
