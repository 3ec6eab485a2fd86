using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.TestSupport.Clocks;
using Sampan.Watches;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a watch distinguishes a cluster without changes from a member that does not answer.</summary>
[Trait("Level", "Slow")]
public sealed class IdleWatchTests
{
    private const long StartRevision = 8;

    private readonly EarlyTime _time = new();

    [Fact]
    public async Task A_member_without_changes_keeps_its_connection()
    {
        await using var server = new SilentWatchServer(StartRevision - 1);
        using var connection = Connect(await server.StartAsync());
        await using var watch = await OpenAsync(connection);
        using var stop = new CancellationTokenSource();
        var next = watch.ReadAsync(stop.Token);
        for (var i = 0; i < 3; i++)
        {
            var silence = _time.ElapseAsync(EndpointWatch.Silence);
            Assert.Same(silence, await Task.WhenAny(next, silence));
        }

        await stop.CancelAsync();
        Assert.Equal(StatusCode.Cancelled, (await Assert.ThrowsAsync<RpcException>(() => next)).StatusCode);
    }

    [Theory]
    [InlineData(StartRevision)]
    [InlineData(StartRevision - 2)]
    public async Task A_silent_member_that_has_changes_or_lags_is_left(long revision)
    {
        await using var server = new SilentWatchServer(revision);
        using var connection = Connect(await server.StartAsync());
        await using var watch = await OpenAsync(connection);
        var next = watch.ReadAsync(default);
        await _time.ElapseAsync(EndpointWatch.Silence);
        await server.ProgressRequested;
        await _time.ElapseAsync(EndpointWatch.AnswerTimeout);
        var failure = await Assert.ThrowsAsync<RpcException>(() => next);
        Assert.EndsWith("does not answer", failure.Status.Detail, StringComparison.Ordinal);
    }

    private static Task<EndpointWatch> OpenAsync(EtcdConnection connection) =>
        EndpointWatch.OpenAsync(connection, connection.Endpoints.Current, EtcdRange.Key("a"), StartRevision, default);

    private EtcdConnection Connect(string url) =>
        new(new EtcdClientOptions { Endpoints = { url } }, _time, NullLogger.Instance);
}
