using System.Diagnostics;
using Confluent.Kafka;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Server;
using Sampan.Services.Tests;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: an application uses the native libraries of its packages, whatever its system has.</summary>
[Trait("Level", "Slow")]
public sealed class SystemLibraryTests : IDisposable
{
    private readonly string _system = Directory.CreateTempSubdirectory("sampan-libraries-").FullName;

    public void Dispose() => Directory.Delete(_system, recursive: true);

    [Fact]
    public async Task The_libraries_of_the_system_are_not_loaded()
    {
        // Copies stand in for the system's libraries, under the names that a package for developers installs.
        var packaged = await ListLoadedAsync();
        string[] names = ["librdkafka.so", "librocksdb.so", "libe_sqlite3.so"];
        foreach (var name in names)
        {
            var path = Assert.Single(packaged, one => one.EndsWith(name, StringComparison.Ordinal));
            Assert.StartsWith(AppContext.BaseDirectory, path, StringComparison.Ordinal);
            File.Copy(path, Path.Combine(_system, name));
        }

        File.Copy($"{_system}/libe_sqlite3.so", $"{_system}/libsqlite3.so");
        Assert.DoesNotContain(await ListLoadedAsync(), path => path.StartsWith(_system, StringComparison.Ordinal));
    }

    /// <summary>Uses each library, and prints the files that this process has loaded.</summary>
    internal static async Task RunAsync()
    {
        new ServiceCollection().AddMessageSender();
        Library.Load();
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync();
        await using var server = await LocalServer.StartAsync();
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [server.Endpoint], RequestTimeout = TimeSpan.FromMinutes(2) });
        await client.KeyValues().PutAsync("a", "1");

        using var process = Process.GetCurrentProcess();
        await Console.Out.WriteAsync(
            string.Join('\n', process.Modules.Cast<ProcessModule>().Select(module => module.FileName)));
    }

    private async Task<HashSet<string>> ListLoadedAsync()
    {
        var start = new ProcessStartInfo(EntryPoint.Program, [nameof(SystemLibraryTests)]);
        start.Environment["LD_LIBRARY_PATH"] = _system;
        start.Environment[PackagedKafka.OffVariable] = "true";
        var (code, output, errors) = await ChildProcess.RunAsync(start);
        Assert.True(code == 0, errors);
        return [.. output.Split('\n')];
    }
}
