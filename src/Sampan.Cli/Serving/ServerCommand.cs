using System.Collections;
using System.CommandLine;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Commands;
using Sampan.Cli.Telemetry;
using Sampan.Io;
using Sampan.Server;
using Sampan.Server.Options;

namespace Sampan.Cli.Serving;

/// <summary><c>sampan server</c>: runs one store.</summary>
internal static class ServerCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "server";

    private const string FileFlag = "config-file";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var command = new ExplainedCommand(
            Name,
            "Runs one member, alone or as part of a cluster.",
            """
            You can give each setting as a flag (--data-dir), as an environment variable
            (SAMPAN_DATA_DIR, or etcd's ETCD_DATA_DIR), or in the YAML or JSON file that
            --config-file names (data-dir: ...). Flags override variables, and variables
            override the file. If a flag is given twice, the last value is used.

            The flags, variables and files of etcd are accepted. The log lists the settings
            that have no effect. Settings for passwords or discovery are rejected. The
            member runs until Ctrl-C or SIGTERM.

            Example, the first of three members (the others differ in name and addresses):
              sampan server --name a --data-dir /var/lib/sampan \
                --listen-client-urls http://10.0.0.1:2379 --listen-peer-urls http://10.0.0.1:2380 \
                --initial-advertise-peer-urls http://10.0.0.1:2380 \
                --initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
            """);
        var file = Flag(
            FileFlag, $"A YAML or JSON file with settings. Can also be set with {Settings.FileVariable}.", "path");
        command.Add(file);
        var flags = new Dictionary<string, Option<string[]>>(StringComparer.Ordinal);
        foreach (var setting in Settings.All)
        {
            var text = setting.Default.Length > 0 ? $"{setting.Help} [default: {setting.Default}]" : setting.Help;
            flags[setting.Name] = Flag(setting.Name, text, "value");
        }

        foreach (var name in EtcdSettings.All.Keys)
        {
            flags[name] = Flag(name, string.Empty, "value");
            flags[name].Hidden = true;
        }

        foreach (var flag in flags.Values)
        {
            command.Add(flag);
        }

        command.SetAction((parsed, stopping) =>
        {
            var given = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var (name, option) in flags)
            {
                if (LastOf(parsed, option) is { } value)
                {
                    given[name] = value;
                }
            }

            return RunAsync(given, LastOf(parsed, file), parsed.InvocationConfiguration, stopping);
        });
        return command;
    }

    /// <summary>
    /// Converts a flag from any form that etcd accepts to the form that the parser needs: etcd's flags may have a
    /// single dash, and boolean ones need no value.
    /// </summary>
    public static string Normalize(string argument)
    {
        var text = argument.TrimStart('-');
        var end = text.AsSpan().IndexOfAny('=', ':');
        var name = end < 0 ? text : text[..end];
        var own = Settings.All.FirstOrDefault(setting => string.Equals(setting.Name, name, StringComparison.Ordinal));
        var isOfEtcd = EtcdSettings.All.TryGetValue(name, out var other);
        if (argument.Length - text.Length is not (1 or 2) || (!isOfEtcd && own is null && name is not FileFlag))
        {
            return argument;
        }

        var isSwitch = own?.IsSwitch ?? other is { IsSwitch: true };
        return isSwitch && end < 0 ? $"--{name}=true" : $"--{text}";
    }

    private static Option<string[]> Flag(string name, string text, string value) => new($"--{name}")
    {
        Description = text,
        HelpName = value,
        Arity = ArgumentArity.OneOrMore,
    };

    private static string? LastOf(ParseResult parsed, Option<string[]> flag) =>
        parsed.GetValue(flag) is [.., var last] ? last : null;

    private static async Task<int> RunAsync(
        Dictionary<string, string> flags, string? file, InvocationConfiguration console, CancellationToken stopping)
    {
        try
        {
            var settings = await GatherAsync(flags, file).WaitAsync(stopping);
            return await RunAsync(settings, console, stopping);
        }
        catch (SettingException exception)
        {
            return await Running.FailAsync(console, exception.Message);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return 0;
        }
    }

    private static async Task<int> RunAsync(
        Settings settings, InvocationConfiguration console, CancellationToken stopping)
    {
        try
        {
            var given = StoredStore.ReadOptions(settings, new OsFileSystem());
            using var logs = LoggerFactory.Create(logging =>
            {
                Running.AddConsole(logging, LogLevel.Information);
                StoreExport.AddLogs(logging, given.Name);
            });
            var logger = logs.CreateLogger("sampan");
            var time = new BootTimeProvider();
            var options = await new MemberStart(given, new OsFileSystem(), time, logger).FitAsync(stopping);
            if (given.IsNewCluster && options.ClusterId != given.ClusterId)
            {
                Log.KeptIds(logger, Path.GetFullPath(options.DataPath));
            }

            return await ServeAsync(options, time, logs, console, stopping);
        }
        catch (ServerFailedException exception)
        {
            var code = await Running.FailAsync(console, exception.Message);
            return exception.IsRemoved ? Running.Removed : code;
        }
    }

    private static async Task<int> ServeAsync(
        ServerOptions options,
        TimeProvider time,
        ILoggerFactory logs,
        InvocationConfiguration console,
        CancellationToken stopping)
    {
        while (true)
        {
            using var restart = new CancellationTokenSource();
            var server = new StoreServer(options, time, logs)
            {
                OwnsProcess = true,
                Restart = restart.Cancel,
                Views = ProgramViews.All,
            };
            await using (server)
            {
                await server.StartAsync(stopping);
                using var export = StoreExport.Start(options.Name, logs.CreateLogger("sampan"));
                var code = await Running.ServeAsync(server, console, time, stopping, restart.Token);
                if (code != 0 || !restart.IsCancellationRequested || stopping.IsCancellationRequested)
                {
                    return code;
                }
            }
        }
    }

    // Runs on its own thread: the file may be a pipe that never gets any data, and a signal must still stop the
    // program.
    private static async Task<Settings> GatherAsync(Dictionary<string, string> flags, string? file)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return Settings.Gather(flags, Variables(), file);
    }

    /// <summary>Returns the environment variables.</summary>
    public static Dictionary<string, string> Variables() => Environment.GetEnvironmentVariables()
        .Cast<DictionaryEntry>()
        .ToDictionary(
            entry => (string)entry.Key, entry => (string?)entry.Value ?? string.Empty, StringComparer.Ordinal);
}
