using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Sampan.TestClusters;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: a running program follows the changes that client libraries of other projects write.</summary>
[Trait("Level", "Slow")]
public sealed class OtherClientsTests(SharedClusters clusters) : IDisposable, IClassFixture<SharedClusters>
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-configuration-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Dotnet_etcd_changes_a_running_program(ServerKind kind)
    {
        var address = (await clusters.GetAsync(kind)).Addresses[0];
        using var client = new dotnet_etcd.EtcdClient(
            address.ToString(), configureChannelOptions: options => options.Credentials = ChannelCredentials.Insecure);
        await ChangeAsync(
            address,
            "/dotnet-etcd",
            (key, value) => value is null ? client.DeleteAsync(key) : client.PutAsync(key, value));
    }

    [NodeTheory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Etcd3_of_npm_changes_a_running_program(ServerKind kind)
    {
        var address = (await clusters.GetAsync(kind)).Addresses[0];
        await using var writer = new NodeWriter(address);
        await ChangeAsync(address, "/npm-etcd3", writer.WriteAsync);
    }

    // Changes the keys in three rounds. After each, the program has exactly the keys and the values of the cluster. On
    // the way, it may skip values that were soon replaced, but it never returns to an earlier one.
    private async Task ChangeAsync(Uri address, string prefix, Func<string, string?, Task> writeAsync)
    {
        const int Kept = 2;
        await writeAsync($"{prefix}/Newest", "0");
        using var program = TestProgram.Start(
            address.ToString(), _folder, [], options => options.KeyPrefixes = [prefix]);
        var changes = Channel.CreateUnbounded<int>();
        using var registration = ChangeToken.OnChange(
            program.Configuration.GetReloadToken,
            () => changes.Writer.TryWrite(program.Configuration.GetValue<int>("Newest")));
        var seen = new List<int> { program.Configuration.GetValue<int>("Newest") };
        for (var last = 3; last <= 9; last += 3)
        {
            for (var number = last - 2; number <= last; number++)
            {
                await writeAsync($"{prefix}/Numbers/{number}", $"{number}");
                await writeAsync($"{prefix}/Numbers/{number - Kept}", null);
                await writeAsync($"{prefix}/Newest", $"{number}");
            }

            while (seen[^1] != last)
            {
                seen.Add(await changes.Reader.ReadAsync());
            }

            Assert.Equal(
                Enumerable.Range(last - Kept + 1, Kept).Select(number => ($"{number}", (string?)$"{number}")),
                program.Configuration.GetSection("Numbers").GetChildren().Select(child => (child.Key, child.Value)));
        }

        Assert.Equal(seen.Order(), seen);
    }
}
