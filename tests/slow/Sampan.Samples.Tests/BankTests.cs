using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the banks do what their README says.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class BankTests(SamplePackages packages) : IDisposable
{
    private readonly string _folder = packages.NewFolder();
    private readonly int[] _ports = Ports.Take(3);
    private readonly List<SampleProcess> _running = [];

    [PostgresFact]
    public async Task Transfers_succeed_or_are_undone()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan);
        using var postgres = new PostgresServer(port: null, isDurable: false);
        var database = postgres.ConnectionString.Split(";Database=")[0];
        var bankA = Start("Bank", cluster, "--name=bank-a", $"--postgres={database}");
        var bankB = Start("Bank", cluster, "--name=bank-b", $"--postgres={database}");
        var transfers = Start("Transfers", cluster);
        await Task.WhenAll(_running.Select(process => process.Started));

        var done = await transfers.PostAsync("/", """{"from":"ann","to":"bob","amount":30}""");
        Assert.Contains("\"state\":\"Succeeded\"", done, StringComparison.Ordinal);
        var refused = await transfers.PostAsync("/", """{"from":"ann","to":"eve","amount":30}""");
        Assert.EndsWith(
            "\"state\":\"Undone\",\"reason\":\"deposit: eve has no account\"}", refused, StringComparison.Ordinal);
        Assert.Contains("{\"owner\":\"ann\",\"balance\":70.0}", await bankA.GetAsync("/"), StringComparison.Ordinal);
        Assert.Contains("{\"owner\":\"bob\",\"balance\":130.0}", await bankB.GetAsync("/"), StringComparison.Ordinal);
    }

    public void Dispose() => _running.ForEach(process => process.Dispose());

    private SampleProcess Start(string program, Cluster cluster, params string[] settings)
    {
        var process = new SampleProcess(
            packages.ProgramOf($"Bank/{program}"),
            _folder,
            _ports[_running.Count],
            [$"--SampanServices:Endpoints:0={cluster.Addresses[0]}", .. settings]);
        _running.Add(process);
        return process;
    }
}
