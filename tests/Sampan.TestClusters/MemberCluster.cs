using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.TestClusters;

/// <summary>A cluster of processes, with a client for each member.</summary>
public sealed class MemberCluster : IDisposable
{
    /// <summary>The test collection. Tests that start processes do not run in parallel.</summary>
    public const string TestsName = "processes";

    // Even a slow machine needs less time, unless a process hangs.
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(5);

    // Other processes send no events, so they are polled. The interval does not affect the results.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly string? _ownPath;
    private readonly GrpcChannel[] _channels;

    /// <summary>Starts members with <c>sampan server</c>.</summary>
    /// <param name="program">The binary, if it is not <see cref="TestedProgram"/>.</param>
    /// <param name="flags">Returns further flags of a member.</param>
    /// <param name="members">The number of members.</param>
    /// <param name="network">Carries the connections between the members, if they need faults.</param>
    public MemberCluster(
        string? program = null,
        Func<MemberProcess, string[]>? flags = null,
        int members = 3,
        PeerNetwork? network = null)
        : this(NewFolders(members), [program ?? TestedProgram.Path, "server"], flags, network)
    {
        _ownPath = Path.GetDirectoryName(Members[0].DataPath);
        Members.ForEach(member => member.Start());
    }

    /// <summary>
    /// Creates members that are not started yet, one for each data directory. The caller owns the directories. The
    /// program is <c>SmallMember</c>.
    /// </summary>
    public MemberCluster(IReadOnlyList<string> dataPaths, Func<MemberProcess, string[]>? flags = null)
        : this(dataPaths, [Path.Combine(AppContext.BaseDirectory, "Sampan.Robustness.Tests")], flags, network: null)
    {
    }

    /// <summary>Creates members of this program that are not started yet.</summary>
    public MemberCluster(
        IReadOnlyList<string> dataPaths,
        IReadOnlyList<string> program,
        Func<MemberProcess, string[]>? flags,
        PeerNetwork? network)
    {
        var count = dataPaths.Count;
        var ports = Ports.Take(2 * count);
        string[] peerUrls = [.. ports.Skip(count).Select(MemberProcess.Url).Select(url => network?.Add(url) ?? url)];
        var initial = string.Join(',', peerUrls.Select((url, i) => $"m{i}={url}"));
        Members =
        [
            .. dataPaths.Select((path, i) => new MemberProcess(
                $"m{i}", path, (ports[i], ports[i + count]), initial, peerUrls[i]) { Program = program }),
        ];
        Members.ForEach(member => member.MoreFlags = flags?.Invoke(member) ?? []);
        _channels = [.. Members.Select(member => GrpcClient.Connect(member.Endpoint, receiveBytesMax: 64 << 20))];
    }

    /// <summary>The clock.</summary>
    public static TimeProvider Time => TimeProvider.System;

    /// <summary>The members.</summary>
    public List<MemberProcess> Members { get; }

    /// <summary>Calls the method of a member that takes this request.</summary>
    public Task<TResponse> CallAsync<TRequest, TResponse>(int member, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        _channels[member].CallAsync<TRequest, TResponse>(
            request, new CallOptions(deadline: (Time.GetUtcNow() + CallTimeout).UtcDateTime));

    /// <summary>Returns the status of a member.</summary>
    public Task<StatusResponse> StatusAsync(int member) =>
        CallAsync<StatusRequest, StatusResponse>(member, new StatusRequest());

    /// <summary>Returns the hash of a member's history up to a revision.</summary>
    public Task<HashKVResponse> HashAsync(int member, long revision) =>
        CallAsync<HashKVRequest, HashKVResponse>(member, new HashKVRequest { Revision = revision });

    /// <summary>Returns a value from the metrics of a member.</summary>
    public async Task<double> MetricAsync(int member, string name)
    {
        using var http = new HttpClient();
        var text = await http.GetStringAsync(new Uri(Members[member].Endpoint, "/metrics"));
        var line = text.Split('\n').Single(row => row.StartsWith($"{name} ", StringComparison.Ordinal));
        return double.Parse(line[(name.Length + 1)..], System.Globalization.CultureInfo.InvariantCulture);
    }

    /// <summary>Waits until the answer of a member's HTTP endpoint contains a text.</summary>
    public async Task UntilAnswersAsync(int member, string path, string text)
    {
        using var http = new HttpClient();
        await UntilAsync($"{text} in {path} of m{member}", async () =>
        {
            AssertNoCrash();
            using var answer = await http.GetAsync(new Uri(Members[member].Endpoint, path));
            return (await answer.Content.ReadAsStringAsync()).Contains(text, StringComparison.Ordinal);
        });
    }

    /// <summary>Fails, with its output, if a member has ended although the test did not end it.</summary>
    public void AssertNoCrash()
    {
        if (Members.Find(member => member.HasCrashed) is { } crashed)
        {
            Assert.Fail($"{crashed.Name} has crashed:\n{string.Join('\n', crashed.Said.TakeLast(30))}");
        }
    }

    /// <summary>Returns the leader, according to the running members.</summary>
    public async Task<int> LeaderAsync()
    {
        var leader = -1;
        await UntilAsync("a leader is known", async () =>
        {
            for (var i = 0; i < Members.Count && leader < 0; i++)
            {
                var status = Members[i].IsRunning ? await StatusAsync(i) : null;
                leader = status is not null && status.Leader == status.Header.MemberId ? i : -1;
            }

            return leader >= 0;
        });
        return leader;
    }

    /// <summary>Waits until each of these members answers a linearizable read.</summary>
    public async Task ReadyAsync(params int[] members)
    {
        foreach (var member in members)
        {
            await UntilAsync($"m{member} answers", async () =>
            {
                Assert.True(
                    Members[member].IsRunning,
                    $"m{member} has ended with exit code {Members[member].ExitCode}:\n"
                        + string.Join('\n', Members[member].Said));
                await CallAsync<RangeRequest, RangeResponse>(
                    member, new RangeRequest { Key = ByteString.CopyFromUtf8("x") });
                return true;
            });
        }
    }

    /// <summary>Stops a member as an administrator does, and checks that it exits without an error.</summary>
    public async Task StopAsync(int member)
    {
        Members[member].Terminate();
        await UntilAsync($"m{member} stops", () => Task.FromResult(!Members[member].IsRunning));
        Assert.True(Members[member].ExitCode == 0, string.Join('\n', Members[member].Said.TakeLast(15)));
    }

    /// <summary>Runs a command of the CLI with the endpoints of all members.</summary>
    public Task<(int Code, string Said)> RunAsync(params string[] arguments) => MemberProcess.RunAsync(
        [.. arguments, "--endpoints", string.Join(',', Members.Select(member => member.Endpoint.Authority))]);

    /// <summary>Waits for a condition. Failed calls are repeated.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var begun = Time.GetTimestamp();
        var failure = "the condition is false";
        while (Time.GetElapsedTime(begun) < TimeLimit)
        {
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (RpcException exception)
            {
                failure = GrpcClient.ReasonOf(exception);
            }
            catch (RaftException exception)
            {
                failure = exception.Message;
            }

            await Task.Delay(Interval, Time, CancellationToken.None);
        }

        var said = Members.SelectMany(member => member.Said.TakeLast(15));
        Assert.Fail($"waited for: {what} ({failure})\n{string.Join('\n', said)}");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }

        Members.ForEach(member => member.Dispose());
        if (_ownPath is not null)
        {
            Directory.Delete(_ownPath, recursive: true);
        }
    }

    private static string[] NewFolders(int count)
    {
        var parent = Directory.CreateTempSubdirectory("sampan-robust").FullName;
        return [.. Enumerable.Range(0, count).Select(i => Path.Combine(parent, $"m{i}"))];
    }
}
