using System.Globalization;
using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>A cluster, the services that sagas call, and a program that executes sagas.</summary>
internal sealed class SagaCluster : IDisposable
{
    private SagaCluster(ServerCluster members, LoadProcess services, LoadProcess program) =>
        (Members, Services, Program) = (members, services, program);

    /// <summary>The members.</summary>
    public ServerCluster Members { get; }

    /// <summary>The services.</summary>
    public LoadProcess Services { get; }

    /// <summary>The program.</summary>
    public LoadProcess Program { get; }

    /// <summary>Starts all processes, and waits until they answer.</summary>
    public static async Task<SagaCluster> StartAsync(CancellationToken cancellation)
    {
        var members = new ServerCluster(Programs.Sampan);
        await members.StartAsync(cancellation);
        var services = await StartAsync(["services"], cancellation);
        return new SagaCluster(members, services, await StartProgramAsync(0, cancellation));
    }

    /// <summary>Starts another instance of the program.</summary>
    public static Task<LoadProcess> StartProgramAsync(int instance, CancellationToken cancellation) => StartAsync(
        [
            "program",
            (Programs.FirstPort + 300 + instance).ToString(CultureInfo.InvariantCulture),
            .. ServerCluster.Endpoints.Select(endpoint => endpoint.ToString()),
        ],
        cancellation);

    /// <summary>Lets a process execute a line, and returns its answer.</summary>
    public static async Task<string?> AskAsync(LoadProcess process, string line, CancellationToken cancellation)
    {
        await process.WriteAsync(line);
        return await process.ReadAsync(cancellation);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Program.Dispose();
        Services.Dispose();
        Members.Dispose();
    }

    private static async Task<LoadProcess> StartAsync(string[] arguments, CancellationToken cancellation)
    {
        var port = Programs.FirstPort.ToString(CultureInfo.InvariantCulture);
        var process = LoadProcess.Start(["kit", .. arguments, "--port", port], isOptimized: true);
        await process.ReadAsync(cancellation);
        return process;
    }
}
