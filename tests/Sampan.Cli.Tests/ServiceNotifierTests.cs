using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Sampan.Cli.Serving;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: a service of <c>Type=notify</c> is started and stopped as its service manager expects.</summary>
[Trait("Level", "Slow")]
public sealed class ServiceNotifierTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-notify-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_store_reports_when_it_serves_and_when_it_stops(bool isAbstract)
    {
        var path = Path.Combine(_folder, "notify");
        using var manager = Listen(isAbstract ? $"\0{path}" : path);
        using var store = Start(isAbstract ? $"@{path}" : path, out var client);
        Assert.Equal("READY=1", await ReceiveAsync(manager));
        using var http = new HttpClient();
        Assert.Contains(
            "\"health\":\"true\"", await http.GetStringAsync(new Uri($"{client}/health")), StringComparison.Ordinal);
        store.Signal("-TERM");
        Assert.Equal("STOPPING=1", await ReceiveAsync(manager));
        Assert.Equal(0, (await store.EndAsync()).Code);
    }

    [Theory]
    [InlineData("/nowhere/notify", "No such file or directory|Cannot assign requested address")]
    [InlineData("notify", "must be an absolute path")]
    [InlineData("/long", "too long")]
    public async Task A_socket_that_cannot_be_used_is_reported_and_changes_nothing(string address, string reason)
    {
        using var errors = new StringWriter();
        var full = address == "/long" ? $"/{new string('x', 200)}" : address;
        await new ServiceNotifier(full, errors).SendAsync(ServiceNotifier.Ready);
        Assert.Matches(
            $"^sampan: Cannot notify the service manager \\(READY=1\\): NOTIFY_SOCKET is '{full}': .*({reason})",
            errors.ToString());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public async Task Without_a_service_manager_nothing_is_sent_or_reported(string? address)
    {
        using var errors = new StringWriter();
        await new ServiceNotifier(address, errors).SendAsync(ServiceNotifier.Ready);
        Assert.Empty(errors.ToString());
    }

    private static Socket Listen(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        return socket;
    }

    // The limit only ends a failing test.
    private static async Task<string> ReceiveAsync(Socket socket)
    {
        var buffer = new byte[100];
        var count = await socket.ReceiveAsync(buffer).WaitAsync(TimeSpan.FromMinutes(4), TimeProvider.System);
        return Encoding.UTF8.GetString(buffer, 0, count);
    }

    private ProgramRun Start(string address, out string client)
    {
        var ports = Ports.Take(2).Select(port => port.ToString(CultureInfo.InvariantCulture)).ToArray();
        client = $"http://127.0.0.1:{ports[0]}";
        var peer = $"http://127.0.0.1:{ports[1]}";
        return new ProgramRun(
            [$"NOTIFY_SOCKET={address}"],
            [
                "server", "--data-dir", Path.Combine(_folder, "data"), "--listen-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            ]);
    }
}
