using Google.Protobuf;
using Sampan.Watches;
using Sampan.Wire;

namespace Sampan.Answers;

/// <summary>Produces the responses of one call of <c>Kv.Watch</c>.</summary>
internal sealed class KeyWatchCall(KeyWatch watch, TimeProvider time)
{
    /// <summary>Sends responses until the call is canceled or fails.</summary>
    /// <param name="send">Sends the response that a function reads. It may call the function again.</param>
    public async Task RunAsync(Func<Func<Task<WatchResponse>>, Task> send)
    {
        while (true)
        {
            var waiting = watch.WaitAsync();
            while (!await EndsInTimeAsync(waiting).ConfigureAwait(false))
            {
                // The client learns that this member is alive, and the member checks the client's permissions.
                await send(static () => Task.FromResult(new WatchResponse())).ConfigureAwait(false);
            }

            await waiting.ConfigureAwait(false);
            await send(ReadAsync).ConfigureAwait(false);
            watch.Confirm();
        }
    }

    private static ByteString Wrap(Bytes bytes) => UnsafeByteOperations.UnsafeWrap(bytes.Memory);

    private async Task<bool> EndsInTimeAsync(Task waiting)
    {
        await waiting.WaitAsync(WatchPoll.WaitMax, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return waiting.IsCompleted;
    }

    private async Task<WatchResponse> ReadAsync()
    {
        if (await watch.ReadAsync().ConfigureAwait(false) is not { } changes)
        {
            return new WatchResponse();
        }

        if (changes.NeedsScan)
        {
            return new WatchResponse { Scan = new ScanRequest { Start = Wrap(changes.From), End = Wrap(changes.To) } };
        }

        return new WatchResponse
        {
            Written = { changes.Written.Select(found => KeyValueRequests.Encode(found, isKeyOnly: false)) },
            Deleted = { changes.Deleted.Select(Wrap) },
        };
    }
}
