using Sampan.Messages.Tests;
using Sampan.Quartz.Tests;
using Sampan.RateLimiting.Tests;

// These tests read metrics and set environment variables, which all tests of a process share.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

namespace Sampan.Services.Tests;

/// <summary>Runs one of the programs that the tests of this folder start and kill.</summary>
internal static class EntryPoint
{
    /// <summary>The file that runs <see cref="Main"/>.</summary>
    public static string Program { get; } = Path.Combine(AppContext.BaseDirectory, "Sampan.Services.Tests");

    public static Task Main(string[] arguments) => arguments switch
    {
        [nameof(NodeProgram), .. var rest] => NodeProgram.RunAsync(rest),
        [nameof(LimitedProcessProgram), .. var rest] => LimitedProcessProgram.RunAsync(rest),
        [nameof(SystemLibraryTests)] => SystemLibraryTests.RunAsync(),
        _ => throw new ArgumentException("The first argument must name a program.", nameof(arguments)),
    };
}
