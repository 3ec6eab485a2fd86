using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Compatibility.Tests;

/// <summary>
/// The program that starts three members on stored data and compares what they return with what the earlier version
/// returned. The ports are those of the stored cluster, because its ID depends on them.
/// </summary>
internal static class StoredCluster
{
    /// <summary>The last line if everything is equal.</summary>
    public const string Success = "all keys, revisions and hashes are equal";

    private const int Count = 3;
    private const int ClientPort = 43_100;
    private const int PeerPort = 43_110;
    private const int KafkaPort = 43_120;

    // Each attempt waits in the server for a leader, so this is enough for any machine.
    private const int AttemptsMax = 20;

    /// <summary>
    /// Checks the folder of <c>tests/compatibility</c> with the given name. The other arguments are the command that
    /// runs a member; without them, it is the program beside this one.
    /// </summary>
    public static async Task<int> Main(string[] arguments)
    {
        if (arguments is [PrivateNetwork.LoopbackOption])
        {
            return PrivateNetwork.EnableLoopback() ? 0 : 1;
        }

        var source = Path.Combine(RepositoryRoot.Path, "tests", "compatibility", arguments[0]);
        var command = arguments.Length > 1 ? arguments[1..] : [TestedProgram.Path];
        var work = Directory.CreateTempSubdirectory("sampan-compatibility-").FullName;
        var members = new List<Process>();
        try
        {
            StoredArchive.Extract(Path.Combine(source, "data.tar.br"), work);
            members.AddRange(Enumerable.Range(1, Count).Select(number => Start(command, number, work)));
            await Task.WhenAll(members.Select(ServingAsync));
            var difference = await CompareAsync(source) ?? await StoredRegions.CompareAsync(
                source, Enumerable.Range(1, Count).Select(number => Url(ClientPort + number)));
            difference ??= await StoredQueue.CompareAsync(source, KafkaAddressOf(1));
            difference ??= await RestartAndGrowAsync(members, command, work);
            Console.WriteLine(difference ?? Success);
            return difference is null ? 0 : 1;
        }
        finally
        {
            foreach (var member in members)
            {
                member.Kill();
                await member.WaitForExitAsync();
                member.Dispose();
            }

            Directory.Delete(work, recursive: true);
        }
    }

    // The oldest configurations have no addresses, which their leader adds.
    private static async Task<string?> RestartAndGrowAsync(List<Process> members, string[] command, string work)
    {
        for (var number = 1; number <= Count; number++)
        {
            using var stopped = members[number - 1];
            stopped.Kill();
            await stopped.WaitForExitAsync();
            members[number - 1] = Start(command, number, work);
            await ServingAsync(members[number - 1]);
        }

        const int Added = Count + 1;
        using var first = Connect(1);
        await CallAsync<MemberAddRequest, MemberAddResponse>(
            first, new MemberAddRequest { PeerURLs = { Url(PeerPort + Added) }, IsLearner = true });
        members.Add(Start(command, Added, work));
        await ServingAsync(members[^1]);
        using var added = Connect(Added);
        var key = new RangeRequest { Key = ByteString.CopyFromUtf8("new") };
        var found = await CallAsync<RangeRequest, RangeResponse>(added, key);
        return found.Count == 1 ? null : "a new member lacks a key";
    }

    private static Process Start(string[] command, int number, string work)
    {
        var state = number <= Count ? "new" : "existing";
        var initial = Enumerable.Range(1, Math.Max(Count, number))
            .Select(member => $"m{member}={Url(PeerPort + member)}");
        var program = new ProcessStartInfo(
            command[0],
            [
                .. command[1..], "server", "--name", $"m{number}", "--data-dir", Path.Combine(work, $"m{number}"),
                "--listen-client-urls", Url(ClientPort + number), "--advertise-client-urls", Url(ClientPort + number),
                "--listen-peer-urls", Url(PeerPort + number), "--initial-advertise-peer-urls", Url(PeerPort + number),
                "--initial-cluster", string.Join(',', initial), "--initial-cluster-state", state,
                "--initial-cluster-token", "fixture", "--listen-kafka-address", KafkaAddressOf(number),
            ])
        {
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        return Process.Start(program) ?? throw new InvalidOperationException("The program did not start.");
    }

    // Completes when the log of a member says that it serves clients. The rest of the log is shown too, because it
    // explains why a member ends.
    private static Task ServingAsync(Process member)
    {
        var serving = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = ShowLogAsync(member, serving);
        return serving.Task;
    }

    private static async Task ShowLogAsync(Process member, TaskCompletionSource serving)
    {
        while (await member.StandardError.ReadLineAsync() is { } line)
        {
            Console.WriteLine(line);
            if (line.Contains("serving clients at", StringComparison.Ordinal))
            {
                serving.TrySetResult();
            }
        }

        serving.TrySetException(new InvalidOperationException("A member ended before it served clients."));
    }

    // Null if all members return what is expected.
    private static async Task<string?> CompareAsync(string source)
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        var expected = Read(Path.Combine(source, "expected.json"));
        var old = Read(Path.Combine(source, "revision-400.json"));
        var hash = uint.Parse(
            await File.ReadAllTextAsync(Path.Combine(source, "hash.txt")), CultureInfo.InvariantCulture);
        for (var number = 1; number <= Count; number++)
        {
            using var client = Connect(number);
            var now = await CallAsync<RangeRequest, RangeResponse>(client, all);
            if (!now.Kvs.SequenceEqual(expected.Kvs))
            {
                return $"member {number} has other keys: {now.Kvs.Count}, expected {expected.Kvs.Count}";
            }

            var past = await CallAsync<RangeRequest, RangeResponse>(
                client, new RangeRequest { Key = old.Kvs[0].Key, Revision = 400 });
            if (!past.Kvs.SequenceEqual(old.Kvs))
            {
                return $"member {number} has another value at revision 400: {past}";
            }

            var last = new HashKVRequest { Revision = expected.Header.Revision };
            var actual = await CallAsync<HashKVRequest, HashKVResponse>(client, last);
            if (actual.Hash != hash)
            {
                return $"member {number} has the hash {actual.Hash}, expected {hash}";
            }

            foreach (var lease in expected.Kvs.Where(pair => pair.Lease != 0).ToLookup(pair => pair.Lease))
            {
                var request = new LeaseTimeToLiveRequest { ID = lease.Key, Keys = true };
                var found = await CallAsync<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(client, request);
                if (found.TTL <= 0 || !found.Keys.SequenceEqual(lease.Select(pair => pair.Key)))
                {
                    return $"member {number} has another lease {lease.Key}: {found}";
                }
            }
        }

        // Last, because it changes the data: the cluster accepts writes.
        using var writer = Connect(1);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("new"), Value = ByteString.CopyFromUtf8("value") };
        var written = await CallAsync<PutRequest, PutResponse>(writer, put);
        return written.Header.Revision > expected.Header.Revision ? null : $"a write got {written.Header}";
    }

    private static GrpcChannel Connect(int number) =>
        GrpcClient.Connect(new Uri(Url(ClientPort + number)), receiveBytesMax: 64 << 20);

    private static async Task<TResponse> CallAsync<TRequest, TResponse>(GrpcChannel member, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await member.CallAsync<TRequest, TResponse>(request, default);
            }
            catch (RpcException exception) when (
                exception.StatusCode == StatusCode.Unavailable && attempt < AttemptsMax)
            {
                // There was no leader in time.
            }
        }
    }

    // The format of `etcdctl -w json`.
    private static RangeResponse Read(string path)
    {
        using var document = JsonDocument.Parse(File.ReadAllBytes(path));
        var response = new RangeResponse
        {
            Header = new ResponseHeader
            {
                Revision = document.RootElement.GetProperty("header").GetProperty("revision").GetInt64(),
            },
        };
        var pairs = document.RootElement.GetProperty("kvs").EnumerateArray();
        response.Kvs.AddRange(pairs.Select(pair => new Protocol.Mvcc.KeyValue
        {
            Key = ByteString.CopyFrom(pair.GetProperty("key").GetBytesFromBase64()),
            CreateRevision = pair.GetProperty("create_revision").GetInt64(),
            ModRevision = pair.GetProperty("mod_revision").GetInt64(),
            Version = pair.GetProperty("version").GetInt64(),
            Lease = pair.TryGetProperty("lease", out var lease) ? lease.GetInt64() : 0,
            Value = pair.TryGetProperty("value", out var value)
                ? ByteString.CopyFrom(value.GetBytesFromBase64())
                : ByteString.Empty,
        }));
        return response;
    }

    private static string KafkaAddressOf(int number) => new Uri(Url(KafkaPort + number)).Authority;

    private static string Url(int port) => $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";
}
