using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>
/// Purpose: messages about settings and ports, with the page's answers, lead to a server that serves.
/// </summary>
[Trait("Level", "Slow")]
public sealed class SettingsEntriesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-settings-").FullName;

    private string FilePath => Path.Combine(_folder, "sampan.yaml");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Wrong_settings_are_corrected()
    {
        const string Right = "quota-backend-bytes: 1000000";
        Assert.Contains(
            "there is no such setting; `sampan server --help` lists them",
            await RefusalOfAsync("quota-backend-byte: 1000000"),
            StringComparison.Ordinal);
        Assert.Contains("it must be", await RefusalOfAsync("quota-backend-bytes: much"), StringComparison.Ordinal);
        TroubleshootingPage.Explains(
            "is empty; give it a value",
            "give it a value or remove it",
            await RefusalOfAsync(Right, "--quota-backend-bytes", string.Empty));
        var options = await OptionsOfAsync(Right);
        Assert.Equal(1_000_000, options.QuotaBytes);
        await ServerRuns.AssertServesAsync(options);
    }

    [Fact]
    public async Task The_address_of_another_machine_is_corrected()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        var foreign = new IPEndPoint(IPAddress.Parse("192.0.2.7"), options.PeerEndpoint.Port);
        var refusal = await ServerRuns.RefusalOfAsync(options with { PeerEndpoint = foreign });
        TroubleshootingPage.Explains("Cannot listen for", "correct the setting that the message names", refusal);
        Assert.Contains("--listen-peer-urls", refusal, StringComparison.Ordinal);
        await ServerRuns.AssertServesAsync(options);
    }

    [ClientFact("ss")]
    public async Task The_process_that_uses_the_port_is_found()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        using (var other = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))
        {
            other.Bind(options.ClientEndpoints[0]);
            other.Listen();
            TroubleshootingPage.Explains(
                "is in use; stop what listens there",
                "`ss -ltnp` names the process",
                await ServerRuns.RefusalOfAsync(options));
            using var list = Process.Start(new ProcessStartInfo("ss", ["-ltnp"])
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
            });
            Assert.NotNull(list);
            var lines = (await list.StandardOutput.ReadToEndAsync()).Split('\n');
            var line = Assert.Single(
                lines, line => line.Contains($"{options.ClientEndpoints[0]} ", StringComparison.Ordinal));
            Assert.Contains(
                Environment.ProcessId.ToString(CultureInfo.InvariantCulture), line, StringComparison.Ordinal);
        }

        await ServerRuns.AssertServesAsync(options);
    }

    private async Task<string> RefusalOfAsync(string line, params string[] flags)
    {
        await OptionsFileAsync(line);
        var run = await CommandRun.OfAsync(["server", "--config-file", FilePath, .. flags]);
        Assert.Equal(1, run.Code);
        Assert.StartsWith("sampan: ", run.Error, StringComparison.Ordinal);
        return run.Error;
    }

    private async Task<ServerOptions> OptionsOfAsync(string line)
    {
        await OptionsFileAsync(line);
        var nothing = new Dictionary<string, string>(StringComparer.Ordinal);
        return ServerOptions.From(Settings.Gather(nothing, nothing, FilePath)) with { SegmentBytes = 8 << 20 };
    }

    private Task OptionsFileAsync(string line)
    {
        var ports = Ports.Take(2);
        var (client, peer) = ($"http://127.0.0.1:{ports[0]}", $"http://127.0.0.1:{ports[1]}");
        return File.WriteAllTextAsync(
            FilePath,
            $"""
            data-dir: {Path.Combine(_folder, "data")}
            listen-client-urls: {client}
            listen-peer-urls: {peer}
            initial-advertise-peer-urls: {peer}
            {line}
            """);
    }
}
