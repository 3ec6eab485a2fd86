using System.Text.Json;
using Grpc.Core;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>Stores the new sagas of one session, and fences the requests that got no answer. Any thread.</summary>
/// <remarks>
/// A request without an answer can reach the cluster at any later time. The result of its saga can have expired by
/// then, so the ID alone does not keep the saga from starting again.
/// <list type="number">
/// <item>Each start requires the key of the instance, and the current revision of the session's fence key.</item>
/// <item>After an attempt without an answer, the session writes the fence key before it executes the saga.</item>
/// <item>Other sessions execute the saga only after the key of the instance is gone.</item>
/// <item>So no attempt can succeed after the saga has ended, whatever the clocks say.</item>
/// </list>
/// </remarks>
internal sealed class StartFence(SagaContext context, string session, long instanceRevision, long lease)
{
    // A start is retried only if the fence was written for another start at the same time.
    private const int AttemptsMax = 10;

    private readonly string _instance = $"{context.Keys.Instances}{session}";
    private readonly string _key = $"{context.Keys.Fences}{session}";

    // Guards the fields below.
    private readonly Lock _gate = new();

    // The revision of the fence key; 0 until the key is needed.
    private long _revision;

    // Whether a start that requires this revision can still be in the network.
    private bool _isInDoubt;

    /// <summary>Stores a new saga. If the ID is known, the result has the keys of the other saga.</summary>
    /// <param name="id">The ID in its key.</param>
    /// <param name="record">The saga.</param>
    /// <param name="required">Further keys that must be unchanged for the saga to be stored.</param>
    /// <param name="stop">Ends the wait.</param>
    /// <exception cref="EtcdException">The saga can be stored. The caller must then call <see cref="EnsureAsync"/>,
    /// as after a cancellation.</exception>
    public async Task<EtcdTransactionResult> CreateAsync(
        string id, SagaRecord record, UsedKey[] required, CancellationToken stop)
    {
        var (open, ended) = ($"{context.Keys.Open}{id}", $"{context.Keys.Ended}{id}");
        var value = JsonSerializer.Serialize(record, SagaJson.Readable.SagaRecord);
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var start = new EtcdTransaction().Put(open, value, revision: 0).Require(ended, 0);
            Array.ForEach(required, one => start.Require(one.Key, one.Revision));
            var result = await SendAsync(start, stop).ConfigureAwait(false);
            if (result.Attempts > 1)
            {
                await EnsureAsync(stop).ConfigureAwait(false);
            }

            if (result.IsApplied || (result.Found.Find(open) ?? result.Found.Find(ended)) is not null)
            {
                return result;
            }

            // The next session must not retry: this process can have been frozen while another one executed the saga.
            if (result.Found.Find(_instance)?.ModRevision != instanceRevision)
            {
                throw new EtcdException(
                    $"This instance lost its session while it started the saga \"{id}\".", StatusCode.Unavailable);
            }

            if (required.Any(one => (result.Found.Find(one.Key)?.ModRevision ?? 0) != one.Revision))
            {
                return result;
            }
        }

        throw new EtcdException(
            $"The saga \"{id}\" did not start, because too many requests got no answer.", StatusCode.Unavailable);
    }

    /// <summary>Makes all starts fail that have ended without an answer. Writes nothing if there are none.</summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public async Task EnsureAsync(CancellationToken stop)
    {
        if (Current() is not (var revision, IsInDoubt: true))
        {
            return;
        }

        try
        {
            // If a comparison fails here, the same comparison fails in the starts.
            var result = await context.Cluster.WriteAsync(
                new EtcdTransaction().Put(_key, string.Empty, revision, lease).Require(_instance, instanceRevision),
                stop).ConfigureAwait(false);
            Follow(revision, result.Found.Find(_key)?.ModRevision ?? (result.IsApplied ? result.Revision : 0));
        }
        catch (EtcdException failure)
        {
            Log.StartUnfenced(context.Logger, context.Keys.Name, failure.Message);
            throw;
        }
    }

    private async Task<EtcdTransactionResult> SendAsync(EtcdTransaction start, CancellationToken stop)
    {
        var (revision, _) = Current();
        start.Require(_instance, instanceRevision);
        start.Require(_key, revision);
        var isAnswered = false;
        try
        {
            var result = await context.Cluster.WriteAsync(start, stop).ConfigureAwait(false);
            isAnswered = result.Attempts == 1;
            if (!result.IsApplied)
            {
                Follow(revision, result.Found.Find(_key)?.ModRevision ?? 0);
            }

            return result;
        }
        finally
        {
            lock (_gate)
            {
                _isInDoubt |= !isAnswered && _revision == revision;
            }
        }
    }

    private (long Revision, bool IsInDoubt) Current()
    {
        lock (_gate)
        {
            return (_revision, _isInDoubt);
        }
    }

    // Answers arrive in any order, so only an answer to a request with the current revision counts.
    private void Follow(long required, long found)
    {
        lock (_gate)
        {
            if (_revision == required && found != required)
            {
                (_revision, _isInDoubt) = (found, false);
            }
        }
    }
}
