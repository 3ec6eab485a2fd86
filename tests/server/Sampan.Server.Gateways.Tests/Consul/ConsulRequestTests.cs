using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Sampan.Server.Gateways.Consul;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: a request holds memory only in proportion to the bytes that have arrived.</summary>
public sealed class ConsulRequestTests
{
    [Fact]
    public async Task An_announced_body_takes_no_memory_before_it_arrives()
    {
        const int Bytes = 500_000;
        var (pipe, http) = (new Pipe(), new DefaultHttpContext());
        (http.Request.Path, http.Request.ContentLength) = ("/v1/kv/a", Bytes);
        http.Request.Body = pipe.Reader.AsStream();
        var request = ConsulRequest.Of(http)!;

        var before = GC.GetAllocatedBytesForCurrentThread();
        var reading = request.ReadBodyAsync(Bytes, default);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Bytes / 10);

        byte[] body = [.. Enumerable.Range(0, Bytes).Select(one => (byte)(one % 251))];
        await pipe.Writer.WriteAsync(body);
        await pipe.Writer.CompleteAsync();
        Assert.Equal(body, (await reading).ToArray());
    }
}
