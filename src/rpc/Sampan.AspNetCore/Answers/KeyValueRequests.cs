using Google.Protobuf;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Watches;
using Sampan.Wire;

namespace Sampan.Answers;

/// <summary>
/// Executes the requests of the service <c>Kv</c>, for programs that embed a store and for <c>sampan server</c>. All
/// failures are <see cref="RaftException"/>s, which <see cref="FailedCall"/> describes. Any thread.
/// </summary>
internal sealed class KeyValueRequests(KeyValueStore store)
{
    private const int KeysMax = 1000;

    /// <summary>Reads a key.</summary>
    public async Task<GetResponse> GetAsync(GetRequest request, CancellationToken cancellation)
    {
        try
        {
            var found = await store.GetAsync(request.Key.Memory, ConsistencyOf(request.IsLocal), cancellation)
                .ConfigureAwait(false);
            return new GetResponse { Found = found is { } one ? Encode(one, isKeyOnly: false) : null };
        }
        catch (ArgumentException exception)
        {
            throw Refuse(exception);
        }
    }

    /// <summary>The keys that a scan may return.</summary>
    public static KeyRange RangeOf(ScanRequest request)
    {
        var range = KeyRange.Prefix(request.Prefix.Memory);
        var start = range.Contains(request.Start.Span) ? request.Start.Memory
            : request.Start.Span.SequenceCompareTo(range.Start.Span) < 0 ? range.Start
            : range.End;
        return !request.End.IsEmpty && range.IsBeforeEnd(request.End.Span) ? KeyRange.Between(start, request.End.Memory)
            : range.IsUnbounded ? KeyRange.From(start)
            : KeyRange.Between(start, range.End);
    }

    /// <summary>Reads a page of keys.</summary>
    public async Task<ScanResponse> ScanAsync(ScanRequest request, CancellationToken cancellation)
    {
        var range = RangeOf(request);
        var response = new ScanResponse();
        if (range.IsEmpty)
        {
            return response;
        }

        if (request.CountOnly)
        {
            var end = range.IsUnbounded ? default : range.End;
            response.Count = await store.CountAsync(range.Start, end, ConsistencyOf(request.IsLocal), cancellation)
                .ConfigureAwait(false);
            return response;
        }

        var limit = request.Limit is 0 or > KeysMax ? KeysMax : (int)request.Limit;
        var (found, next) = await store.ReadPageAsync(
            range, limit, request.Descending, ConsistencyOf(request.IsLocal), cancellation).ConfigureAwait(false);
        response.Found.AddRange(found.Select(one => Encode(one, request.KeysOnly)));
        response.Next = next is { } start ? UnsafeByteOperations.UnsafeWrap(start) : ByteString.Empty;
        return response;
    }

    /// <summary>Executes a write.</summary>
    public async Task<WriteResponse> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        try
        {
            var result = await store.WriteAsync([.. request.Operations.Select(WireOperations.Decode)], cancellation)
                .ConfigureAwait(false);
            var response = new WriteResponse { Succeeded = result.Succeeded, Revision = result.Revision };
            if (result.FailedCondition is { } failed)
            {
                response.FailedCondition = (uint)failed;
            }

            if (request.Operations.Any(operation => operation.ReturnPrevious))
            {
                response.Previous.AddRange(result.Previous.Select(
                    one => one is { } known ? Encode(known, isKeyOnly: false) : new Wire.KeyValue()));
            }

            return response;
        }
        catch (ArgumentException exception)
        {
            throw Refuse(exception);
        }
        catch (CommandException exception)
        {
            throw Refuse(exception);
        }
    }

    /// <summary>The keys that a watch follows.</summary>
    public static KeyRange RangeOf(WatchRequest request)
    {
        try
        {
            return KeyWatch.RangeOf(request.Key.Memory, request.IsPrefix);
        }
        catch (ArgumentException exception)
        {
            throw Refuse(exception);
        }
    }

    /// <summary>Runs a watch until it is canceled or fails. See <see cref="KeyWatchCall.RunAsync"/>.</summary>
    public async Task WatchAsync(
        KeyRange keys, Func<Func<Task<WatchResponse>>, Task> send, CancellationToken cancellation)
    {
        using var watch = store.OpenWatch(keys, cancellation);
        await new KeyWatchCall(watch, store.Time).RunAsync(send).ConfigureAwait(false);
    }

    private static ReadConsistency ConsistencyOf(bool isLocal) =>
        isLocal ? ReadConsistency.Local : ReadConsistency.Linearizable;

    /// <summary>Converts a key for a response.</summary>
    public static Wire.KeyValue Encode(KeyValue found, bool isKeyOnly) => new()
    {
        Key = UnsafeByteOperations.UnsafeWrap(found.Key.Memory),
        Value = isKeyOnly ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(found.Value.Memory),
        Revision = found.Revision,
        ExpiresAtMs = found.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0,
    };

    private static RaftException Refuse(Exception refusal)
    {
        // .NET adds the name of a parameter, which clients do not know.
        var end = refusal.Message.IndexOf(" (Parameter '", StringComparison.Ordinal);
        return new RaftException(
            RaftErrorCode.InvalidRequest,
            RequestOutcome.NotApplied,
            end < 0 ? refusal.Message : refusal.Message[..end],
            refusal);
    }
}
