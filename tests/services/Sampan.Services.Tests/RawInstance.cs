using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Sampan.Services.Tests;

/// <summary>An HTTP server that can close a connection without a response, as a process does when it crashes.</summary>
internal sealed class RawInstance : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    /// <summary>Starts it with a function that returns the status and headers for a request; null for none.</summary>
    public RawInstance(Func<string, string?> answer)
    {
        _listener.Start();
        Address = $"http://{_listener.LocalEndpoint}";
        _serving = ServeAsync(answer);
    }

    public string Address { get; }

    /// <summary>The method and path of each request, and its credentials.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAny(_serving);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task ServeAsync(Func<string, string?> answer)
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync(_stop.Token);
            using var reader = new StreamReader(client.GetStream());
            var request = string.Join(' ', (await reader.ReadLineAsync(_stop.Token))?.Split(' ')[..2] ?? []);
            while (await reader.ReadLineAsync(_stop.Token) is { Length: > 0 } header)
            {
                request += header.StartsWith("Authorization:", StringComparison.Ordinal) ? $" {header}" : string.Empty;
            }

            Requests.Enqueue(request);
            if (answer(request) is { } head)
            {
                var response = $"HTTP/1.1 {head}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(response), _stop.Token);
            }

            // A socket that is closed with unread data would reset the connection.
            client.Client.Shutdown(SocketShutdown.Send);
            await Task.WhenAny(reader.ReadToEndAsync(_stop.Token));
        }
    }
}
