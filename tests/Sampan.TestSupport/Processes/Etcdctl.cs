using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Sampan.TestSupport.Processes;

/// <summary>Runs etcdctl, the unmodified client of etcd.</summary>
public static partial class Etcdctl
{
    /// <summary>Runs a command, whose parts are separated by spaces. Returns its exit code and its output.</summary>
    public static Task<string> RunAsync(string endpoints, string command, string input = "") =>
        RunAsync(endpoints, command, [], input);

    /// <summary>The same with more environment variables.</summary>
    public static async Task<string> RunAsync(
        string endpoints, string command, (string Name, string Value)[] variables, string input = "")
    {
        var start = new ProcessStartInfo(
            "etcdctl", [$"--endpoints={endpoints}", .. command.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        start.Environment["ETCDCTL_API"] = "3";

        // A busy computer can exceed the default of 5 s. A limit in the command comes later, so it has priority.
        start.ArgumentList.Insert(0, "--command-timeout=1m");
        if (command.StartsWith("--user ", StringComparison.Ordinal))
        {
            // This limit includes the login, whose password hash can take longer than the default of 2 s.
            start.ArgumentList.Insert(0, "--dial-timeout=1m");
        }

        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        var (code, output, errors) = await ChildProcess.RunAsync(start, input);

        // The log lines before an error contain addresses and times. The error itself is the last line.
        var error = errors.Split('\n').LastOrDefault(line => line.StartsWith("Error:", StringComparison.Ordinal));
        return $"exit {code}\n{output}{error}";
    }

    /// <summary>Replaces the parts that differ between clusters: IDs and terms.</summary>
    public static string Normalise(string output) => Ids().Replace(output, "${name} ID");

    [GeneratedRegex(
        "(?<name>\"(cluster_id|member_id|raft_term)\":|\"(ClusterID|MemberID|RaftTerm)\" :)\\s*\\d+",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Ids();
}
