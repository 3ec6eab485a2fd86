using Google.Protobuf;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport.Processes;

namespace Sampan.TestClusters;

/// <summary>A running cluster of one kind of server. Sampan runs in this process unless it is published.</summary>
public sealed class Cluster : IAsyncDisposable
{
    private readonly List<TestStore> _stores = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-etcd-client-").FullName;
    private RealEtcd? _etcd;
    private MemberCluster? _processes;
    private GrpcChannel[] _channels = [];

    /// <summary>The addresses of the members.</summary>
    public IReadOnlyList<Uri> Addresses { get; private set; } = [];

    public static async Task<Cluster> StartAsync(ServerKind kind, int members = 1)
    {
        var cluster = new Cluster();
        if (kind == ServerKind.Etcd)
        {
            cluster._etcd = await RealEtcd.StartAsync(members);
            cluster.Addresses = [.. cluster._etcd.Endpoints.Select(endpoint => new Uri($"http://{endpoint}"))];
        }
        else if (TestedProgram.IsPublished)
        {
            cluster._processes = new MemberCluster(members: members);
            cluster.Addresses = [.. cluster._processes.Members.Select(member => member.Endpoint)];
            await cluster._processes.ReadyAsync([.. Enumerable.Range(0, members)]);
        }
        else
        {
            cluster._stores.AddRange(
                TestStore.OptionsOf(members, cluster._folder).Select(options => new TestStore(options)));
            await Task.WhenAll(cluster._stores.Select(store => store.StartAsync()));
            cluster.Addresses = [.. cluster._stores.Select(store => new Uri(store.Options.ClientUrls[0]))];
        }

        // Until it answers, its ports can be given to the next cluster.
        using var connection = cluster.Connect();
        await connection.ReadAsync(EtcdRange.Key("started"), CancellationToken.None);
        cluster._channels = [.. cluster.Addresses.Select(address => GrpcClient.Connect(address, 1 << 24))];
        return cluster;
    }

    /// <summary>A connection without faults.</summary>
    public EtcdConnection Connect() => new(new EtcdClientOptions
    {
        Endpoints = [.. Addresses.Select(address => address.ToString())],
        RequestTimeout = TimeSpan.FromMinutes(1),
    });

    /// <summary>Writes a key, whatever it has. Returns the revision.</summary>
    public async Task<long> PutAsync(string key, string value) => (await CallAsync<PutRequest, PutResponse>(
        new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) })).Header.Revision;

    /// <summary>Deletes a key.</summary>
    public Task DeleteAsync(string key) => CallAsync<DeleteRangeRequest, DeleteRangeResponse>(
        new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) });

    /// <summary>Deletes the history before the current revision.</summary>
    public async Task CompactAsync() => await CallAsync<CompactionRequest, CompactionResponse>(
        new CompactionRequest { Revision = await PutAsync("compacted", "now") });

    /// <summary>Makes another member the leader.</summary>
    public async Task MoveLeaderAsync()
    {
        var status = await CallAsync<StatusRequest, StatusResponse>(new StatusRequest());
        foreach (var channel in _channels)
        {
            var member = await CallAsync<StatusRequest, StatusResponse>(new StatusRequest(), channel);
            if (member.Header.MemberId == status.Leader)
            {
                var members = await CallAsync<MemberListRequest, MemberListResponse>(new MemberListRequest());
                await CallAsync<MoveLeaderRequest, MoveLeaderResponse>(
                    new MoveLeaderRequest { TargetID = members.Members.First(other => other.ID != status.Leader).ID },
                    channel);
                return;
            }
        }
    }

    /// <summary>Stops all stores of Sampan but the first one, so that there is no quorum.</summary>
    public async Task LoseQuorumAsync()
    {
        _processes?.Members[1..].ForEach(member => member.Kill());
        foreach (var store in _stores.Skip(1))
        {
            await store.DisposeAsync();
        }
    }

    /// <summary>Starts the stopped stores again.</summary>
    public async Task RestoreQuorumAsync()
    {
        _processes?.Members[1..].ForEach(member => member.Start());
        for (var i = 1; i < _stores.Count; i++)
        {
            _stores[i] = new TestStore(_stores[i].Options);
        }

        await Task.WhenAll(_stores.Skip(1).Select(store => store.StartAsync()));
    }

    /// <summary>Calls a method of the API until the first member answers.</summary>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(TRequest request, GrpcChannel? channel = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        return await AvailableCall.RunAsync(
            () => (channel ?? _channels[0]).CallAsync<TRequest, TResponse>(request, default));
    }

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(_channels, channel => channel.Dispose());
        foreach (var store in _stores)
        {
            await store.DisposeAsync();
        }

        _etcd?.Dispose();
        _processes?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
