using System.Diagnostics;
using System.Globalization;

namespace Sampan.Quartz.Tests;

/// <summary>A PostgreSQL server on this computer, whose data is deleted at the end.</summary>
internal sealed class PostgresServer : IDisposable
{
    private const string Programs = "/usr/lib/postgresql";

    private readonly string _folder = Directory.CreateTempSubdirectory("postgres-").FullName;

    /// <summary>Starts the server, and returns when it accepts connections.</summary>
    /// <param name="port">A free port; null if clients use a socket in the server's folder.</param>
    /// <param name="isDurable">Whether it syncs its disk. Tests without power cuts do not need it.</param>
    /// <param name="settings">Further settings, such as <c>wal_level=logical</c>.</param>
    public PostgresServer(int? port, bool isDurable, params string[] settings)
    {
        ConnectionString = port is null
            ? $"Host={_folder};Username=postgres;Database=postgres"
            : string.Create(
                CultureInfo.InvariantCulture, $"Host=127.0.0.1;Port={port};Username=postgres;Database=postgres");
        var address = port is null
            ? "-c listen_addresses="
            : string.Create(CultureInfo.InvariantCulture, $"-h 127.0.0.1 -p {port}");
        if (IsRoot)
        {
            Run("chown", "postgres", _folder);
        }

        RunProgram("initdb", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--locale=C", "--no-sync");
        RunProgram(
            "pg_ctl",
            "start",
            "--silent",
            "--wait",
            $"--log={_folder}/log",
            $"--options={address} -k {_folder} -c fsync={(isDurable ? "on" : "off")}"
            + string.Concat(settings.Select(setting => $" -c {setting}")));
        ProcessId = int.Parse(File.ReadLines($"{_folder}/data/postmaster.pid").First(), CultureInfo.InvariantCulture);
    }

    /// <summary>Why the server cannot start here; null if it can.</summary>
    public static string? Absence => Directory.Exists(Programs) ? null : "postgresql is not installed";

    /// <summary>How clients connect.</summary>
    public string ConnectionString { get; }

    /// <summary>The process that starts one for each connection.</summary>
    public int ProcessId { get; }

    // The server refuses to run as root.
    private static bool IsRoot => string.Equals(Environment.UserName, "root", StringComparison.Ordinal);

    /// <summary>Ends all processes of the server at once, until <see cref="Restart"/>.</summary>
    public void Kill() => RunProgram("pg_ctl", "stop", "--silent", "--wait", "--mode=immediate");

    /// <summary>Ends all processes of the server at once, and starts it again.</summary>
    public void Restart() => RunProgram("pg_ctl", "restart", "--silent", "--wait", "--mode=immediate");

    /// <summary>Ends the server.</summary>
    public void Dispose()
    {
        Kill();
        Directory.Delete(_folder, recursive: true);
    }

    private void RunProgram(string program, params string[] arguments)
    {
        var newest = Directory.GetDirectories(Programs).Max(StringComparer.Ordinal);
        Run(
        [
            .. IsRoot ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"] : Array.Empty<string>(),
            $"{newest}/bin/{program}", $"--pgdata={_folder}/data", .. arguments,
        ]);
    }

    // The server inherits the output of pg_ctl, so a pipe would only end with the server.
    private static void Run(params string[] command)
    {
        string[] shell = ["-c", "exec \"$@\" > /dev/null", "sh", .. command];
        using var process = Process.Start(new ProcessStartInfo("sh", shell))
            ?? throw new InvalidOperationException($"{command[0]} could not be started");
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{string.Join(' ', command)} failed: {process.ExitCode}");
        }
    }
}
