using System.Reflection;
using System.Text.Json;
using Sampan.TestSupport.Processes;

namespace Sampan.Lives.Tests.Machines;

/// <summary>
/// Runs scenarios in another process, one at a time, because <see cref="CapturedPool"/> would stop the test runner.
/// </summary>
public sealed class Simulator : IDisposable
{
    /// <summary>The tests that share one process.</summary>
    public const string Shared = "simulator";

    private static readonly JsonSerializerOptions _json = new() { IncludeFields = true };

    private readonly ChildProcess _process = new("dotnet", typeof(Simulator).Assembly.Location);

    public void Dispose() => _process.Dispose();

    /// <summary>Answers the requests of the parent process, until it ends.</summary>
    internal static void Serve()
    {
        while (Console.ReadLine() is { } line && JsonSerializer.Deserialize<Request>(line) is { } request)
        {
            var method = (MethodInfo)typeof(Simulator).Module.ResolveMethod(request.Method)!;
            var variables = method.IsStatic ? null : request.Variables.Deserialize(method.DeclaringType!, _json);
            Console.WriteLine(
                JsonSerializer.Serialize(World.Run(request.Seed, method.CreateDelegate<Action<World>>(variables))));
        }
    }

    /// <summary>Runs a scenario that must pass. It may capture numbers and strings.</summary>
    internal async Task RunAsync(Action<World> scenario, ulong seed = 1)
    {
        var outcome = await TryAsync(scenario, seed);
        Assert.True(outcome.Failure is null, $"{outcome.Failure}\n{outcome.Details}");
    }

    internal async Task<Outcome> TryAsync(Action<World> scenario, ulong seed)
    {
        var variables = JsonSerializer.SerializeToElement(scenario.Target, _json);
        var request = new Request(scenario.Method.MetadataToken, variables, seed);
        await _process.Input.WriteLineAsync(JsonSerializer.Serialize(request));
        return JsonSerializer.Deserialize<Outcome>(await _process.LineAsync(nameof(Outcome.Hash)))!;
    }

    private sealed record Request(int Method, JsonElement Variables, ulong Seed);
}
