using System.CommandLine;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Io;

namespace Sampan.Cli.Bench;

/// <summary><c>sampan bench</c>: measures any etcd v3 endpoint.</summary>
internal static class BenchCommand
{
    private const int InterruptedCode = 130;

    /// <summary>Creates the command.</summary>
    public static Command Create() => new ExplainedCommand(
        "bench",
        "Measures the performance of any etcd v3 server.",
        """
        Each client waits for the response before it sends the next request. A request
        fails if it has no response after 5 seconds, or 1 second after the test is over.
        If a request fails, the exit code is 1 and the most frequent reason is printed.

        The test overwrites keys that start with 'k'. Do not run it against a cluster
        whose data you need.

        Examples:
          sampan bench put --clients 64 --seconds 10
          sampan bench get --consistency s --total 100000
        """)
    {
        Create(LoadKind.Put, "Puts random keys."),
        Create(LoadKind.Get, "Puts all keys, and then gets random keys."),
        Create(LoadKind.Mixed, "Puts all keys, and then sends nine gets for each put."),
        Create(LoadKind.Page, "Puts all keys, and then gets the first 100 keys and the number of keys."),
    };

    private static Command Create(LoadKind kind, string description)
    {
        var connection = ConnectionOptions.ForMembers();
        var clients = Numbers.Option("--clients", "Number of concurrent clients.", 64);
        var connections = Numbers.Option("--connections", "Maximum number of HTTP/2 connections.", 8);
        var total = Numbers.Option("--total", "Number of requests. With 0, the test runs for --seconds.", 0);
        var seconds = Numbers.Option("--seconds", "Duration in seconds.", 10);
        var keys = Numbers.Option("--keys", "Number of different keys.", 100_000);
        var keySize = Numbers.Size("--key-size", "Size of a key in bytes, at least 8.", 16);
        var valueSize = Numbers.Size("--value-size", "Size of a value in bytes.", 256);
        var consistency = new Option<string>("--consistency")
        {
            Description = "Consistency of gets: l (linearizable) or s (serializable).",
            DefaultValueFactory = _ => "l",
        };
        consistency.AcceptOnlyFromAmong("l", "s");
        var isQuiet = new Option<bool>("--quiet")
        {
            Description = "Prints only one line of numbers: succeeded, failed, per second, p50, p99, p99.9 in ms.",
        };
        var command = new Command($"{kind}".ToLowerInvariant(), description)
        {
            clients, connections, total, seconds, keys, keySize, valueSize, isQuiet,
        };
        if (kind != LoadKind.Put)
        {
            command.Add(consistency);
        }

        connection.AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            new LoadOptions
            {
                Kind = kind,
                Endpoints = connection.EndpointsOf(parsed),
                Tls = connection.TlsOf(parsed),
                Clients = parsed.GetValue(clients),
                Connections = parsed.GetValue(connections),
                Total = parsed.GetValue(total),
                Duration = TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                Keys = parsed.GetValue(keys),
                KeyBytes = parsed.GetValue(keySize),
                ValueBytes = parsed.GetValue(valueSize),
                IsSerializable = kind != LoadKind.Put && parsed.GetValue(consistency) is "s",
            },
            connection.UserOf(parsed) is null
                ? null
                : (channel, options) => connection.LogInAsync(channel, parsed, options),
            parsed.GetValue(isQuiet),
            parsed.InvocationConfiguration,
            cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        LoadOptions options,
        Func<GrpcChannel, CallOptions, Task<Metadata>>? logIn,
        bool isQuiet,
        InvocationConfiguration console,
        CancellationToken cancellation)
    {
        try
        {
            using var load = new Load(options, new BootTimeProvider());
            if (logIn is not null)
            {
                await load.LogInAsync(logIn, cancellation);
            }

            var report = await load.RunAsync(isQuiet ? null : console.Error, cancellation);
            await console.Output.WriteLineAsync(isQuiet ? report.ToLine() : report.ToText(), CancellationToken.None);
            if (cancellation.IsCancellationRequested)
            {
                return InterruptedCode;
            }

            return report.Failed == 0
                ? 0
                : await Running.FailAsync(console, report.FailureSummary);
        }
        catch (LoadException exception)
        {
            return await Running.FailAsync(console, exception.Message);
        }
        catch (OperationCanceledException)
        {
            return InterruptedCode;
        }
    }
}
