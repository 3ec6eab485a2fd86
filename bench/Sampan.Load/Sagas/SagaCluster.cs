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
    public static Task<SagaCluster> StartAsync(CancellationToken cancellation) =>
        StartAsync(folder: null, memoryBytes: null, cancellation);

    /// <summary>Starts the processes of a build, and waits until they answer.</summary>
    /// <param name="folder">The directory of the build; null for this build.</param>
    /// <param name="memoryBytes">The memory of each member; null for that of the machine.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<SagaCluster> StartAsync(string? folder, long? memoryBytes, CancellationToken cancellation)
    {
        var members = new ServerCluster(folder is null ? Programs.Sampan : Path.Combine(folder, "sampan"))
        {
            Configure = (_, start) =>
            {
                // Members that are not compiled ahead of time would otherwise compile during the first minute.
                start.Environment["DOTNET_TieredCompilation"] = "0";
                if (memoryBytes is { } limit)
                {
                    start.Environment["DOTNET_GCHeapHardLimit"] = $"{limit:X}";
                }
            },
        };
        await members.StartAsync(cancellation);
        var services = await StartServicesAsync(cancellation);
        string[] program =
        [
            "program",
            (Programs.FirstPort + 300).ToString(CultureInfo.InvariantCulture),
            .. ServerCluster.Endpoints.Select(endpoint => endpoint.ToString()),
        ];
        return new SagaCluster(members, services, await StartAsync(program, folder, cancellation));
    }

    /// <summary>Starts only the services.</summary>
    public static Task<LoadProcess> StartServicesAsync(CancellationToken cancellation) =>
        StartAsync(["services"], folder: null, cancellation);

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

    private static async Task<LoadProcess> StartAsync(
        string[] arguments, string? folder, CancellationToken cancellation)
    {
        var port = Programs.FirstPort.ToString(CultureInfo.InvariantCulture);
        var process = LoadProcess.Start(["kit", .. arguments, "--port", port], isOptimized: true, folder);
        await process.ReadAsync(cancellation);
        return process;
    }
}
