using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Npgsql.Tests;

/// <summary>
/// Purpose: with the code of <c>docs/develop/secrets.md</c>, a new password reaches a running application, and no file,
/// log or list of processes contains it.
/// </summary>
public sealed class SecretPasswordTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("secrets-").FullName;
    private readonly int[] _ports = Ports.Take(3);
    private readonly string _secret = $"{Guid.NewGuid():N}", _ordinary = $"{Guid.NewGuid():N}";
    private readonly LogLines _log = new();

    // The output of all commands, and what the list of processes shows for them.
    private readonly StringBuilder _seen = new();

    private string Endpoint => MemberProcess.Url(_ports[0]);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [PostgresFact]
    public async Task A_new_password_reaches_the_pool_of_a_running_application_and_nothing_else()
    {
        using var postgres = new PostgresServer(_ports[2], isDurable: false);
        await File.WriteAllTextAsync(
            $"{postgres.Data}/pg_hba.conf", "host all orders all scram-sha-256\nhost all postgres all trust\n");
        postgres.Restart();
        await using var admin = NpgsqlDataSource.Create(postgres.ConnectionString);
        await admin.CreateCommand($"CREATE ROLE orders LOGIN PASSWORD '{_secret}-1'").ExecuteNonQueryAsync();
        using var member = new MemberProcess(
            "a", $"{_folder}/data", (_ports[0], _ports[1]), $"a={MemberProcess.Url(_ports[1])}")
        {
            Program = [TestedProgram.Path, "server"],
        };
        await StartAsync(member);
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync($"{_folder}/orders.key", key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync($"{_folder}/orders.pub", key.ExportSubjectPublicKeyInfoPem());
        await SampanAsync("config readers add orders orders.pub");
        await SampanAsync($"config set orders Greeting={_ordinary} --secret Db:Password", $"{_secret}-1");

        await using (var app = Build())
        {
            var pool = app.Services.GetRequiredService<NpgsqlDataSource>();
            await QueryAsync(pool);
            await admin.CreateCommand($"ALTER ROLE orders PASSWORD '{_secret}-2'").ExecuteNonQueryAsync();
            pool.Clear();
            var refusal = await Assert.ThrowsAsync<PostgresException>(async () => await pool.OpenConnectionAsync());
            Assert.Equal(PostgresErrorCodes.InvalidPassword, refusal.SqlState);
            await SampanAsync("config set orders --secret Db:Password", $"{_secret}-2");
            await member.WhileRunningAsync(_log.WhenAsync("release 2 of orders is in use"));
            await QueryAsync(pool);

            await SampanAsync("config set orders --secret Db:Port --percent 100", _secret);
            await Poll.UntilAsync(async () =>
                (await SampanAsync("config status orders")).Contains("Db:Port", StringComparison.Ordinal));

            await SampanAsync("config get orders -w json");
            await SampanAsync("snapshot save backup.db");
        }

        member.Kill();
        _seen.AppendJoin('\n', member.Said.Concat(_log.All));
        Search();

        await member.RestoreAsync($"{_folder}/backup.db");
        await StartAsync(member);
        var restored = await SampanAsync("config get orders Db:Password --private-key orders.key");
        Assert.Contains($"{_secret}-2", restored, StringComparison.Ordinal);
    }

    private static Task QueryAsync(NpgsqlDataSource pool) => Task.WhenAll(Enumerable.Range(0, 300).Select(async _ =>
    {
        await using var command = pool.CreateCommand("SELECT current_user");
        Assert.Equal("orders", await command.ExecuteScalarAsync());
    }));

    private async Task StartAsync(MemberProcess member)
    {
        member.Start();
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [Endpoint] });
        await using var any = new KeyRangeCache(connection, EtcdRange.Key("started"));
        await member.WhileRunningAsync(any.ReadNextAsync(default));
    }

    private WebApplication Build()
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            $"--Db:Connection=Host=127.0.0.1;Port={_ports[2]};Username=orders;Database=postgres;"
            + "MaxPoolSize=8;Timeout=0",
        ]);
        builder.Logging.ClearProviders().AddProvider(_log);
        builder.Configuration.AddSampanConfiguration(Endpoint, ["orders"], options =>
        {
            (options.SecretKeyFile, options.LastGoodFile) = ($"{_folder}/orders.key", $"{_folder}/last-good.json");
            options.Check<Database>("Db");
        });

        // The example of the manual.
        var configuration = builder.Configuration;
        string Password() => configuration["Db:Password"] ?? throw new InvalidOperationException("No Db:Password.");
        builder.Services.AddSingleton(_ => new NpgsqlDataSourceBuilder(configuration["Db:Connection"])
            .UsePasswordProvider(_ => Password(), (_, _) => ValueTask.FromResult(Password()))
            .Build());
        return builder.Build();
    }

    // The ordinary value shows that the search would find the secret in each of these places.
    private void Search()
    {
        File.WriteAllText($"{_folder}/seen.txt", _seen.ToString());
        Assert.Equal(["backup.db", "data", "last-good.json", "seen.txt"], PlacesOf(_ordinary));
        Assert.Empty(PlacesOf(_secret));
        Assert.Empty(PlacesOf(Convert.ToBase64String(Encoding.UTF8.GetBytes(_secret[..30]))));
        Assert.Contains($"Greeting={_ordinary}\0--secret", _seen.ToString(), StringComparison.Ordinal);
    }

    private IEnumerable<string> PlacesOf(string text) => Directory.GetFiles(_folder, "*", SearchOption.AllDirectories)
        .Where(file => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0)
        .Select(file => Path.GetRelativePath(_folder, file).Split('/')[0]).Distinct().Order(StringComparer.Ordinal);

    private async Task<string> SampanAsync(string command, string? input = null)
    {
        using var process = new ChildProcess(
            new ProcessStartInfo(TestedProgram.Path, [.. command.Split(' '), "--endpoints", Endpoint])
            {
                WorkingDirectory = _folder,
            });
        if (input is not null)
        {
            // The command runs until its input is closed.
            await process.Input.WriteLineAsync(input);
            _seen.Append(await ChildProcess.OutputOfAsync("cat", $"/proc/{process.Id}/cmdline"));
            process.Input.Close();
        }

        Assert.True(await process.EndAsync() == 0, process.Output);
        _seen.Append(process.Output);
        return process.Output;
    }

    private sealed class Database
    {
        public int Port { get; set; }
    }
}
