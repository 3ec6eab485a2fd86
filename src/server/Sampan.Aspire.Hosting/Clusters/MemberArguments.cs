using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting.Clusters;

/// <summary>The command line of a member.</summary>
internal static class MemberArguments
{
    // The package copies the program there.
    private static readonly string _program = Path.Combine(AppContext.BaseDirectory, "sampan-server", "sampan.dll");

    /// <summary>Adds the arguments, when all members have their ports.</summary>
    public static void Add(IList<object> arguments, SampanResource cluster, SampanMemberResource member)
    {
        if (!File.Exists(_program))
        {
            throw new DistributedApplicationException(
                $"The program of {cluster.Name}, {_program}, is missing. Build the AppHost again.");
        }

        var folder = cluster.Folder.Open([.. cluster.Members.Select(other => other.PeerEndpoint.Port)]);
        var members = cluster.Members.Select(other => $"{other.Name}={other.PeerEndpoint.Url}");
        var inside = member.ContainerEndpoint;
        var kafka = FormattableString.Invariant($"127.0.0.1:{member.KafkaEndpoint.Port}")
            + (inside.Exists ? FormattableString.Invariant($",containers=127.0.0.1:{inside.Port}") : null);
        string[] all =
        [
            _program, "server", "--enable-ui", "--kafka-require-replicas=false",
            "--name", member.Name,
            "--data-dir", Path.Combine(folder, member.Name),
            "--listen-client-urls", member.ClientEndpoint.Url,
            "--listen-kafka-address", kafka,
            "--listen-peer-urls", member.PeerEndpoint.Url,
            "--initial-advertise-peer-urls", member.PeerEndpoint.Url,
            "--initial-cluster", string.Join(',', members),
        ];
        foreach (var argument in all)
        {
            arguments.Add(argument);
        }

        if (inside.Exists)
        {
            arguments.Add("--advertise-kafka-address");
            arguments.Add(ReferenceExpression.Create($"containers={member.ContainerAddress}"));
        }
    }
}
