using System.IO.Pipelines;
using Sampan.Grpc.Hosting;
using Sampan.Testing;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>Purpose: a connection is refused only while it accepts no responses, and never for good.</summary>
public sealed class ConnectionLoadTests
{
    private readonly ManualTime _time = new();
    private readonly ConnectionLoad _load;

    public ConnectionLoadTests()
    {
        _load = new ConnectionLoad(_time);
        for (var i = 0; i < 1000; i++)
        {
            Assert.False(_load.BeginCall().IsStalled);
            _load.EndCall(hasData: true);
        }
    }

    [Fact]
    public void A_stalled_connection_gets_one_call_a_second()
    {
        for (var second = 0; second < 2; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal([false, true, true], Enumerable.Range(0, 3).Select(_ => _load.BeginCall().IsStalled).ToList());
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1000)]
    public async Task Only_a_data_frame_ends_the_backlog(int piece)
    {
        var output = new WatchedOutput(new Pipe().Writer, _load);
        await WriteAsync(Http2Connection.Frame(Http2Connection.Settings, flags: 1, stream: 0, []));
        await WriteAsync(Http2Connection.Frame(Http2Connection.Head, flags: 0, stream: 1, new byte[300]));
        await WriteAsync(Http2Connection.Frame(Http2Connection.Ping, flags: 1, stream: 0, new byte[8]));
        Assert.False(_load.CaughtUp.IsCompleted);

        await WriteAsync(Http2Connection.Frame(Http2Connection.Data, flags: 0, stream: 1, [1]));
        Assert.True(_load.CaughtUp.IsCompleted);

        async Task WriteAsync(byte[] frame)
        {
            foreach (var bytes in frame.Chunk(piece))
            {
                await output.WriteAsync(bytes);
            }
        }
    }
}
