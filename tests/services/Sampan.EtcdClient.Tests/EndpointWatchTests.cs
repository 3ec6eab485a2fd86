using Grpc.Core;
using Sampan.Watches;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a watch that cannot begin says so with the exception that its callers expect.</summary>
public sealed class EndpointWatchTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("orders")]
    public async Task A_connection_that_another_call_has_replaced_is_unavailable(string? user)
    {
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { "http://127.0.0.1:1" },
            UserName = user,
            Password = user,
        });
        var endpoint = connection.Endpoints.Current;
        connection.Endpoints.Abandon(endpoint);
        var failure = await Assert.ThrowsAsync<RpcException>(() => EndpointWatch.OpenAsync(
            connection, endpoint, EtcdRange.Key("a"), startRevision: 1, default));
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
    }
}
