using System.Globalization;
using Sampan.Io;
using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>A cluster, the services that sagas call, and a program that executes sagas.</summary>
internal sealed class SagaCluster : IDisposable
{
    private const double IdleCores = 0.4;

    private static readonly TimeSpan _restStep = TimeSpan.FromSeconds(3), _workMax = TimeSpan.FromMinutes(30);
    private static readonly BootTimeProvider _time = new();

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
        StartAsync(folder: null, memoryBytes: null, offset: 0, cancellation);

    /// <summary>Starts the processes of a build, and waits until they answer.</summary>
    /// <param name="folder">The directory of the build; null for this build.</param>
    /// <param name="memoryBytes">The memory of each member; null for that of the machine.</param>
    /// <param name="offset">Shifts the ports, so that two clusters can run at the same time.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<SagaCluster> StartAsync(
        string? folder, long? memoryBytes, int offset, CancellationToken cancellation)
    {
        var binary = folder is null ? Programs.Sampan : Path.Combine(folder, "sampan");
        var members = new ServerCluster(binary, offset: offset)
        {
            Configure = (_, start) =>
            {
                // Members that are not compiled ahead of time would otherwise compile during the first minute,
                // or keep the slower code that .NET's own assemblies contain.
                start.Environment["DOTNET_TieredCompilation"] = "0";
                start.Environment["DOTNET_ReadyToRun"] = "0";
                if (memoryBytes is { } limit)
                {
                    start.Environment["DOTNET_GCHeapHardLimit"] = $"{limit:X}";
                }
            },
        };
        await members.StartAsync(cancellation);
        var services = await StartAsync(["services"], folder: null, offset, cancellation);
        string[] program =
        [
            "program",
            (Programs.FirstPort + offset + 300).ToString(CultureInfo.InvariantCulture),
            .. members.Members.Select(endpoint => endpoint.ToString()),
        ];
        return new SagaCluster(members, services, await StartAsync(program, folder, offset, cancellation));
    }

    /// <summary>Starts only the services.</summary>
    public static Task<LoadProcess> StartServicesAsync(CancellationToken cancellation) =>
        StartAsync(["services"], folder: null, offset: 0, cancellation);

    /// <summary>Lets a process execute a line, and returns its answer.</summary>
    public static async Task<string?> AskAsync(LoadProcess process, string line, CancellationToken cancellation)
    {
        await process.WriteAsync(line);
        return await process.ReadAsync(cancellation);
    }

    /// <summary>Waits until the members have had little to do for a time, such as splits and compactions.</summary>
    public async Task AwaitRestAsync(TimeSpan duration, CancellationToken cancellation)
    {
        var begun = _time.GetTimestamp();
        for (var rested = TimeSpan.Zero; rested < duration;)
        {
            if (_time.GetElapsedTime(begun) > _workMax)
            {
                throw new TimeoutException($"The members are still busy after {_workMax}.");
            }

            var before = Members.CpuSeconds;
            await Task.Delay(_restStep, _time, cancellation);
            var isIdle = Members.CpuSeconds - before < IdleCores * _restStep.TotalSeconds;
            rested = isIdle ? rested + _restStep : TimeSpan.Zero;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Program.Dispose();
        Services.Dispose();
        Members.Dispose();
    }

    private static async Task<LoadProcess> StartAsync(
        string[] arguments, string? folder, int offset, CancellationToken cancellation)
    {
        var port = (Programs.FirstPort + offset).ToString(CultureInfo.InvariantCulture);
        var process = LoadProcess.Start(["kit", .. arguments, "--port", port], isOptimized: true, folder);
        await process.ReadAsync(cancellation);
        return process;
    }
}
