using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests;

/// <summary>
/// Tests that Sampan and a real etcd give the same answers to random requests. SAMPAN_FUZZ sets their number, and
/// SAMPAN_SEED selects others.
/// </summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly"), Trait("Part", "clients")]
public sealed class RandomRequestsTests
{
    private static readonly int Requests = Setting("SAMPAN_FUZZ", 3_000);
    private const int DifferencesMax = 5;

    [ClientFact("etcd")]
    public async Task Answers_to_random_requests_are_those_of_etcd()
    {
        await using var cluster = await LocalCluster.StartAsync();
        using var etcd = await RealEtcd.StartAsync();
        using var own = Connect(cluster.Endpoints[0]);
        using var theirs = Connect(etcd.Endpoint);
        await CallAsync(theirs, new RangeRequest { Key = ByteString.CopyFromUtf8("ready") }, attempts: 500);
        var requests = new RandomRequests((ulong)Setting("SAMPAN_SEED", 1));
        var revision = 1L;
        var differences = new List<string>();
        for (var i = 0; i < Requests && differences.Count < DifferencesMax; i++)
        {
            var (method, request) = requests.Next(revision);
            var (answer, header) = await CallAsync(own, request, attempts: 1);
            var (expected, expectedHeader) = await CallAsync(theirs, request, attempts: 1);
            if (!string.Equals(answer, expected, StringComparison.Ordinal) || header != expectedHeader)
            {
                differences.Add(
                    $"request {i}: {method} {request}\nSampan, {header}: {answer}\netcd, {expectedHeader}: {expected}");
            }

            revision = Math.Max(revision, header);
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
        Assert.True(revision > Requests / 4, $"only {revision} revisions were made");
    }

    /// <summary>Returns a number from an environment variable, or its default.</summary>
    internal static int Setting(string name, int standard) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value)
            ? value
            : standard;

    private static GrpcChannel Connect(string endpoint) =>
        GrpcClient.Connect(new Uri($"http://{endpoint}"), receiveBytesMax: 64 << 20);

    // Returns the answer without IDs and terms, and its revision.
    private static async Task<(string Answer, long Revision)> CallAsync(
        GrpcChannel channel, IMessage request, int attempts)
    {
        while (true)
        {
            try
            {
                IMessage response = request switch
                {
                    PutRequest put => await channel.CallAsync<PutRequest, PutResponse>(put, default),
                    RangeRequest range => await channel.CallAsync<RangeRequest, RangeResponse>(range, default),
                    TxnRequest txn => await channel.CallAsync<TxnRequest, TxnResponse>(txn, default),
                    DeleteRangeRequest delete =>
                        await channel.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(delete, default),
                    CompactionRequest compact =>
                        await channel.CallAsync<CompactionRequest, CompactionResponse>(compact, default),
                    _ => throw new ArgumentException($"{request.Descriptor.Name} is no request", nameof(request)),
                };
                var revision = TakeHeader(response, response.Descriptor);
                return (response.ToString() ?? string.Empty, revision);
            }
            catch (RpcException error) when (--attempts > 0 && error.StatusCode == StatusCode.Unavailable)
            {
                // The server is still starting.
            }
            catch (RpcException error)
            {
                return ($"{error.StatusCode}: {error.Status.Detail}", 0);
            }
        }
    }

    private static long TakeHeader(IMessage response, MessageDescriptor type)
    {
        var field = type.FindFieldByName("header");
        var header = (ResponseHeader)field.Accessor.GetValue(response);
        field.Accessor.Clear(response);
        return header.Revision;
    }
}
