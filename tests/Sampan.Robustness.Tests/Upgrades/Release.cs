using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>A program that members run in the tests of upgrades, with the flags that only this program gets.</summary>
internal sealed class Release(string program, params string[] flags)
{
    /// <summary>The commit of version 0.4.</summary>
    public const string LastCommit = "8a53eda0";

    /// <summary>The commit of version 0.3.</summary>
    public const string OutdatedCommit = "07c1ce3b";

    /// <summary>This checkout.</summary>
    public static Release Current => new(TestedProgram.Path);

    /// <summary>Version 0.3, which is too old to run together with this checkout.</summary>
    public static Release Outdated => new(ProgramOf(OutdatedCommit));

    /// <summary>Returns version 0.4, with or without its setting <c>defaults</c>.</summary>
    public static Release Last(bool hasDefaults) =>
        hasDefaults ? new(ProgramOf(LastCommit), "--defaults", "0.4") : new(ProgramOf(LastCommit));

    /// <summary>Returns the program that <c>eng/testing/earlier-release</c> builds for a commit.</summary>
    public static string ProgramOf(string commit) =>
        Path.Combine(RepositoryRoot.Path, "artifacts", "earlier-release", commit, "sampan");

    /// <summary>Starts a cluster whose members all run this program.</summary>
    public MemberCluster StartCluster(Func<MemberProcess, string[]>? moreFlags = null, int members = 3)
    {
        var cluster = new MemberCluster(
            program, member => [.. flags, .. moreFlags?.Invoke(member) ?? []], members);

        // The flags of this release must not stay when a member is restarted with another one.
        cluster.Members.ForEach(member => member.MoreFlags = [.. member.MoreFlags.Skip(flags.Length)]);
        return cluster;
    }

    /// <summary>Starts a stopped member with this program.</summary>
    public void Start(MemberProcess member)
    {
        member.Program = [program, "server", .. flags];
        member.Start();
    }

    /// <summary>Restarts members with this program, one after the other.</summary>
    public async Task DeployAsync(MemberCluster cluster, params int[] members)
    {
        foreach (var member in members)
        {
            await cluster.StopAsync(member);
            Start(cluster.Members[member]);
            await cluster.ReadyAsync([.. Enumerable.Range(0, cluster.Members.Count)]);
        }
    }

    /// <summary>Runs a command of this CLI, which must succeed. Returns its output.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output, error) = await ChildProcess.RunAsync(MemberProcess.StartOf(program, arguments));
        Assert.True(code == 0, $"{string.Join(' ', arguments)}: {output}{error}");
        return output + error;
    }

    /// <summary>The same for a command that calls one member.</summary>
    public Task<string> RunAsync(MemberProcess member, params string[] arguments) =>
        RunAsync([.. arguments, "--endpoints", member.Endpoint.Authority]);
}
