using System.Buffers.Binary;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Sampan.Server.Gateways.Dns;

/// <summary>Answers queries by TCP. A message follows its length, which has two bytes.</summary>
internal sealed class DnsConnections(DnsResponder responder, TimeProvider time, ILogger logger) : IDisposable
{
    // Clients send their next query soon, or open a new connection later. Without this limit, they could use up all
    // connections.
    private static readonly TimeSpan _idleMax = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _free = new(DnsServer.ConnectionsMax);

    /// <summary>Accepts connections until it is canceled, and returns when all have ended.</summary>
    public async Task ServeAsync(Socket listener, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await _free.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            try
            {
                _ = ServeClientAsync(await listener.AcceptAsync(stop).ConfigureAwait(false), stop);
            }
            catch (OperationCanceledException)
            {
                _free.Release();
            }
            catch (SocketException exception)
            {
                _free.Release();
                Log.MessageLost(logger, exception.Message);
                await DnsServer.PauseAsync(time, stop).ConfigureAwait(false);
            }
        }

        for (var i = 0; i < DnsServer.ConnectionsMax; i++)
        {
            await _free.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _free.Dispose();

    private async Task ServeClientAsync(Socket client, CancellationToken stop)
    {
        try
        {
            var stream = new NetworkStream(client, ownsSocket: true);
            await using (stream.ConfigureAwait(false))
            {
                while (await AnswerNextAsync(stream, stop).ConfigureAwait(false))
                {
                }
            }
        }
        catch (IOException exception)
        {
            Log.MessageLost(logger, exception.Message);
        }
        catch (OperationCanceledException)
        {
            // The client was silent for too long, or the server stops.
        }
        catch (Exception exception)
        {
            Log.QueryFailed(logger, exception);
        }
        finally
        {
            _free.Release();
        }
    }

    // Returns false if the client has closed the connection, or sent what is no query.
    private async Task<bool> AnswerNextAsync(NetworkStream stream, CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(_idleMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        var buffer = new byte[DnsServer.QueryBytesMax];
        if (await stream.ReadAtLeastAsync(buffer.AsMemory(0, 2), 2, throwOnEndOfStream: false, either.Token)
            .ConfigureAwait(false) < 2)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadUInt16BigEndian(buffer);
        if (length > buffer.Length)
        {
            return false;
        }

        await stream.ReadExactlyAsync(buffer.AsMemory(0, length), either.Token).ConfigureAwait(false);
        var answer = responder.AnswerTcp(buffer.AsSpan(0, length));
        if (answer.IsEmpty)
        {
            return false;
        }

        byte[] message = [(byte)(answer.Length >> 8), (byte)answer.Length, .. answer.Span];
        await stream.WriteAsync(message, either.Token).ConfigureAwait(false);
        return true;
    }
}
