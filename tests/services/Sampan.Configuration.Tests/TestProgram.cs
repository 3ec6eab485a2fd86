using Microsoft.Extensions.Configuration;
using Sampan.Following;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Configuration.Tests;

/// <summary>One run of a program that is configured by a cluster.</summary>
internal sealed class TestProgram : IDisposable
{
    private readonly ConfigurationManager _configuration = new();

    private TestProgram(LogLines lines) => Lines = lines;

    public IConfigurationManager Configuration => _configuration;

    public LogLines Lines { get; }

    /// <summary>Starts a program. Its last-good file is in the folder, or where it is by default.</summary>
    public static TestProgram Start(
        string address,
        string? folder,
        string[] documents,
        Action<SampanConfigurationOptions>? configure = null,
        TimeProvider? time = null,
        LogLines? lines = null)
    {
        var program = new TestProgram(lines ?? new LogLines());
        var options = new SampanConfigurationOptions
        {
            Cluster = new EtcdClientOptions { Endpoints = [address] },
            Documents = documents,
            Instance = "one",
            StartTimeout = TimeSpan.FromMinutes(1),
            LoggerFactory = program.Lines.Factory(),
        };
        configure?.Invoke(options);
        options.LastGoodFile = folder is null ? null : Path.Combine(folder, $"{options.Instance}.json");
        options.Validate();
        program.Configuration.Add(new SampanConfigurationSource(options, time));
        return program;
    }

    /// <summary>Waits until a value is this one.</summary>
    public async Task UntilAsync(string name, string? value)
    {
        while (true)
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var registration = ((IConfiguration)_configuration).GetReloadToken()
                .RegisterChangeCallback(_ => changed.TrySetResult(), null);
            if (_configuration[name] == value)
            {
                return;
            }

            await changed.Task;
        }
    }

    public void Dispose() => _configuration.Dispose();
}
