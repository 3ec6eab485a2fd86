using System.Diagnostics;

namespace Sampan.Load;

/// <summary>Starts members of Sampan or etcd, which take the same flags.</summary>
internal static class ServerProcess
{
    /// <summary>
    /// Starts a member, counted from 0, with its own directory in the data path. Its output is thrown away.
    /// </summary>
    public static Process Start(
        string program, bool isEtcd, string dataPath, int member, string client, IReadOnlyList<string> peers) =>
        Start(Describe(program, isEtcd, dataPath, member, client, peers));

    /// <summary>Returns how such a member is started.</summary>
    public static ProcessStartInfo Describe(
        string program, bool isEtcd, string dataPath, int member, string client, IReadOnlyList<string> peers)
    {
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        string[] flags =
        [
            .. isEtcd ? Array.Empty<string>() : ["server"],
            "--name", $"m{member}",
            "--data-dir", Path.Combine(dataPath, $"m{member}"),
            "--listen-client-urls", client,
            "--advertise-client-urls", client,
            "--listen-peer-urls", peers[member],
            "--initial-advertise-peer-urls", peers[member],
            "--initial-cluster", string.Join(',', peers.Select((peer, i) => $"m{i}={peer}")),
            "--initial-cluster-state", "new",
            "--quota-backend-bytes", "8589934592",
        ];
        Array.ForEach(flags, start.ArgumentList.Add);
        return start;
    }

    /// <summary>Starts a member that was described. Its output is thrown away, unless the caller subscribes.</summary>
    public static Process Start(ProcessStartInfo start)
    {
        var process = Process.Start(start)
            ?? throw new InvalidOperationException($"{start.FileName} could not be started");
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }
}
