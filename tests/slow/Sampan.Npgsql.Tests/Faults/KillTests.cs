using System.Globalization;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.TestSupport.Levels;
using Xunit.Abstractions;

namespace Sampan.Npgsql.Tests.Faults;

/// <summary>
/// Kills the command, a server or a writer after each step of a move and of an abort. SAMPAN_MOVES adds all other
/// combinations, and then drawn cases up to this number, also with kills inside of steps. SAMPAN_SEED selects them.
/// </summary>
[Collection(nameof(KillTests))]
[Trait("Level", "Nightly"), Trait("Part", "kills")]
public sealed class KillTests(Site site, ITestOutputHelper output) : IClassFixture<Site>
{
    [PostgresFact]
    public async Task No_kill_loses_or_repeats_a_write_or_opens_a_shard_twice()
    {
        var (moves, seed) = (Setting("SAMPAN_MOVES", 0), (ulong)Setting("SAMPAN_SEED", 1));
        await KillRounds.RunAsync(site, KillCase.List(hasAll: moves > 0), moves, seed, line =>
        {
            output.WriteLine(line);
            return Task.CompletedTask;
        });
    }

    private static int Setting(string name, int usual) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

    /// <summary>The test has its own servers, and runs after the others.</summary>
    [CollectionDefinition(nameof(KillTests), DisableParallelization = true)]
    public sealed class Alone;
}
