using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Sampan.Grpc.Hosting;
using Sampan.Testing;

namespace Sampan.Grpc.Tests;

/// <summary>Purpose: a stop ends without an error, wherever Kestrel has left the input.</summary>
public sealed class LingeringCloseTests
{
    // Kestrel does not advance a read that shows the end of the input.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_can_close_before_the_last_read(bool isAdvanced)
    {
        var pipe = new Pipe();
        await using var connection = new Stopping { Transport = new Duplex(pipe.Reader, new Pipe().Writer) };
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(connection);
        await pipe.Writer.CompleteAsync();

        var running = LingeringClose.RunAsync(connection, ServeAsync, new ManualTime());

        Assert.Null(await Record.ExceptionAsync(() => running));

        async Task ServeAsync(ConnectionContext served)
        {
            var read = await served.Transport.Input.ReadAsync();
            if (isAdvanced)
            {
                served.Transport.Input.AdvanceTo(read.Buffer.End);
            }

            await served.Transport.Input.CompleteAsync();
        }
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Stopping : DefaultConnectionContext, IConnectionLifetimeNotificationFeature
    {
        public CancellationToken ConnectionClosedRequested { get; set; } = new(canceled: true);

        public void RequestClose()
        {
        }
    }
}
