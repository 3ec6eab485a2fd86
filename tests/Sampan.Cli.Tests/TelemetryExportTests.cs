using System.Diagnostics;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests;

[Trait("Level", "Slow")]
public sealed class TelemetryExportTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-otlp-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Metrics_name_their_member_and_keep_their_buckets()
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        using var server = Start(receiver.Address, "grpc");

        await server.WhileRunningAsync(Poll.UntilAsync(
            () => receiver.Metrics.Contains(("a", "etcd_disk_wal_fsync_duration_seconds_bucket"))));
    }

    [Fact]
    public async Task The_variables_of_one_signal_export_only_that_signal()
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        using var server = Start(receiver.Address, "grpc", signal: "LOGS_");

        await server.WhileRunningAsync(Poll.UntilAsync(() => !receiver.Logs.IsEmpty));
        Assert.Empty(receiver.Metrics);
    }

    [Theory]
    [InlineData("grpc")]
    [InlineData("http/protobuf")]
    public async Task A_failed_export_is_logged(string protocol)
    {
        using var server = Start($"http://127.0.0.1:{Ports.Take(1)[0]}", protocol);

        Assert.Contains(
            "refused", await server.LineAsync("the OTLP collector gets no metrics"), StringComparison.Ordinal);
    }

    private ChildProcess Start(string collector, string protocol, string signal = "")
    {
        var ports = Ports.Take(2);
        string[] arguments =
        [
            "server", "--name=a", $"--data-dir={_folder}", $"--listen-client-urls=http://127.0.0.1:{ports[0]}",
            $"--listen-peer-urls=http://127.0.0.1:{ports[1]}",
        ];
        return new(new ProcessStartInfo(TestedProgram.Path, arguments)
        {
            Environment =
            {
                [$"OTEL_EXPORTER_OTLP_{signal}ENDPOINT"] = collector,
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                [$"OTEL_EXPORTER_OTLP_{signal}PROTOCOL"] = protocol,
                ["OTEL_BLRP_SCHEDULE_DELAY"] = "200",
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "200",
            },
        });
    }
}
