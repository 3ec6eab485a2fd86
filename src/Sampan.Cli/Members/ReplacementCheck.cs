using Sampan.Cli.Output;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli.Members;

/// <summary>
/// The etcd API replaces a member in two calls: a removal and an addition. This class applies the server's rules for
/// the addition before the removal, so that a replacement does not stop halfway.
/// </summary>
internal static class ReplacementCheck
{
    /// <summary>The advice about a member that seems absent, but may be starting.</summary>
    public const string JustStarted =
        "If it has just started, wait until it has copied its regions: run `sampan member safe-to-stop NAME --wait`.";

    /// <summary>Returns why the cluster would refuse the new member; null if no reason is known.</summary>
    /// <param name="members">All members.</param>
    /// <param name="lost">The member to replace.</param>
    /// <param name="urls">The peer URLs of the new member.</param>
    /// <param name="isRunning">Asks a member whether it runs.</param>
    public static async Task<string?> FindObstacleAsync(
        IReadOnlyList<Member> members, Member lost, string[] urls, Func<Member, Task<bool>> isRunning)
    {
        var others = members.Where(member => member.ID != lost.ID).ToArray();
        if (urls.Select(url => FindObstacle(url, others)).OfType<string>().FirstOrDefault() is { } obstacle)
        {
            return obstacle;
        }

        // A member has no name until it has started.
        var voters = others.Where(member => !member.IsLearner).ToArray();
        var started = voters.Where(member => member.Name.Length > 0).ToArray();
        if (!lost.IsLearner && started.Length < MajorityOf(voters.Length + 1)
            && voters.FirstOrDefault(member => member.Name.Length == 0) is { } added)
        {
            return $"The member {NameOf(added)} was added but has not started. Start it, or remove it with "
                + $"`sampan member remove {NameOf(added)}`. {JustStarted}";
        }

        // Without a majority of answers, either the CLI cannot reach the client URLs, or the cluster refuses the
        // removal too. So the answers matter only if a majority can answer while another voter does not.
        var majority = MajorityOf(voters.Length);
        var answers = started.Length > majority
            ? await Task.WhenAll(started.Select(isRunning))
            : [];
        return answers.Count(answer => answer) >= majority && Array.IndexOf(answers, false) is >= 0 and var silent
            ? $"{started[silent].Name} does not answer, and the cluster adds no member while a voter is down. Start "
                + $"it, or remove it with `sampan member remove {started[silent].Name}`. If it runs but this machine "
                + "cannot reach it, use `sampan member remove` and `sampan member add` instead of `replace`."
            : null;
    }

    private static string? FindObstacle(string text, Member[] others)
    {
        var url = new Uri(text);
        return !text.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal) ? $"{text} has no port."
            : others.FirstOrDefault(member => member.PeerURLs.Any(
                used => string.Equals(new Uri(used).Authority, url.Authority, StringComparison.Ordinal))) is { } owner
            ? $"{text} is a peer URL of {NameOf(owner)}."
            : null;
    }

    private static int MajorityOf(int voters) => (voters / 2) + 1;

    private static string NameOf(Member member) => member.Name.Length > 0 ? member.Name : Printing.Id(member.ID);
}
