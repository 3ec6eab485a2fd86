using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Base;
using Sampan.Linearizability;
using Sampan.Linearizability.Models;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests;

/// <summary>
/// Eight writers. Each write has a unique key and value. Some calls read the newest key of another writer. All calls
/// and their answers are recorded here, outside of the servers.
/// </summary>
internal sealed class Writers
{
    private const int Count = 8;

    private readonly MemberCluster _cluster;
    private readonly ulong _seed;
    private readonly ConcurrentDictionary<string, long> _acknowledged = new(StringComparer.Ordinal);
    private readonly int[] _last = new int[Count];

    // Guards the history. It has the key of a write instead of the long value.
    private readonly Lock _gate = new();
    private readonly History<RevisionedInput, RevisionedOutput> _history = new();

    /// <summary>Creates the writers.</summary>
    public Writers(MemberCluster cluster, ulong seed)
    {
        _cluster = cluster;
        _seed = seed;
    }

    /// <summary>The keys whose puts were acknowledged, and their revisions.</summary>
    public IReadOnlyDictionary<string, long> Acknowledged => _acknowledged;

    /// <summary>The revisions in which the server has changed its own keys.</summary>
    public List<long> RevisionsOfServer { get; } = [];

    /// <summary>The numbers of the members to which they write.</summary>
    public int[] Targets { get; set; } = [0, 1, 2];

    /// <summary>
    /// Whether other workloads use the cluster too. Each writer then pauses between its puts, and stays with one
    /// member, so that a sick member stops only its own writers.
    /// </summary>
    public bool SharesCluster { get; init; }

    /// <summary>Whether a recovery has skipped revisions.</summary>
    public bool IsRecovered { get; set; }

    /// <summary>Returns the value of a key.</summary>
    public static string ValueOf(string key) => $"value of {key} {new string('v', 500)}";

    /// <summary>Writes until the token is canceled.</summary>
    public Task RunAsync(CancellationToken end) =>
        Task.WhenAll(Enumerable.Range(0, Count).Select(writer => RunAsync(writer, end)));

    /// <summary>
    /// Checks that one order of all writes and reads explains their answers, and that it agrees with real time.
    /// </summary>
    public void CheckHistory()
    {
        lock (_gate)
        {
            var hasGaps = SharesCluster || IsRecovered || RevisionsOfServer.Count > 0;
            var result = RevisionedKvChecker.Check(
                _history, new RevisionedRules(InitialRevision: 1, MayHaveGaps: hasGaps));
            Assert.True(
                result.Outcome == CheckOutcome.Linearizable,
                $"{result.Outcome}: {string.Join("; ", result.Failure?.States ?? [])}");
        }
    }

    private async Task RunAsync(int writer, CancellationToken end)
    {
        var prng = new Prng(_seed + (ulong)(writer * 1000) + (ulong)_last[writer]);
        while (!end.IsCancellationRequested)
        {
            var key = $"w{writer}/{++_last[writer]:D9}";
            var request = new PutRequest
            {
                Key = ByteString.CopyFromUtf8(key),
                Value = ByteString.CopyFromUtf8(ValueOf(key)),
            };
            try
            {
                if (prng.Chance(1, 4))
                {
                    await ReadAsync(writer, prng.NextBelow(Count), NextMember());
                }

                var put = Invoke(writer, new RevisionedInput
                {
                    Action = RevisionedAction.Put,
                    Key = key,
                    Value = key,
                });
                var response = await _cluster.CallAsync<PutRequest, PutResponse>(NextMember(), request);
                Complete(put, new RevisionedOutput { Revision = response.Header.Revision, HasChanged = true });
                _acknowledged[key] = response.Header.Revision;
            }
            catch (RpcException)
            {
                // The put may have taken effect, so its key is never used again. A stopped member refuses calls
                // immediately. Without a delay, the eight writers would take CPU time from the members that are
                // starting.
                await Task.Delay(TimeSpan.FromMilliseconds(5), MemberCluster.Time, CancellationToken.None);
            }

            // The keys of half an hour must fit into the quota of a small member.
            await Task.Delay(SharesCluster ? 4 * Trials.ClusterLoad.Pause : default, MemberCluster.Time, default);
        }

        int NextMember() => Targets[SharesCluster ? writer % Targets.Length : prng.NextBelow(Targets.Length)];
    }

    private async Task ReadAsync(int reader, int writer, int member)
    {
        var key = $"w{writer}/{Volatile.Read(ref _last[writer]):D9}";
        var read = Invoke(reader, new RevisionedInput { Action = RevisionedAction.Get, Key = key });
        var response = await _cluster.CallAsync<RangeRequest, RangeResponse>(
            member, new RangeRequest { Key = ByteString.CopyFromUtf8(key) });
        var found = response.Kvs.SingleOrDefault();
        var value = found?.Value.ToStringUtf8();
        Complete(read, new RevisionedOutput
        {
            Revision = response.Header.Revision,
            Value = string.Equals(value, ValueOf(key), StringComparison.Ordinal) ? key : value,
            ModRevision = found?.ModRevision ?? 0,
        });
    }

    private OperationId Invoke(int client, RevisionedInput input)
    {
        lock (_gate)
        {
            return _history.Invoke(client, input);
        }
    }

    private void Complete(OperationId call, RevisionedOutput output)
    {
        lock (_gate)
        {
            _history.Complete(call, output);
        }
    }
}
