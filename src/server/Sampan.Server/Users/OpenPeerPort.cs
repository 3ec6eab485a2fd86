using Sampan.Composition;
using Sampan.Grpc;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Users;

/// <summary>
/// Keeps users away from a member whose peer port is open without a decision, because a process that connects as a
/// member needs no user. Only such a member has this part.
/// </summary>
internal sealed class OpenPeerPort(MemberCore member, EtcdPart etcd) : ServerPart
{
    private const string Code = "peer_port_open";

    private const string Remedy = "Give all members peer-cert-file and peer-trusted-ca-file. If only members can "
        + "reach their peer ports, set peer-client-cert-auth to false instead.";

    private volatile bool _hasPassed;

    /// <summary>Whether the member has caught up after its start, and has found no users.</summary>
    public bool HasPassed => _hasPassed;

    private bool HasUsers => etcd.Observers.Users.Current.IsEnabled;

    private string Reason =>
        $"The cluster has users, but member {member.Options.Name} accepts other members without a certificate.";

    /// <summary>Whether a report only tells that users cannot be enabled, which is no problem of the cluster.</summary>
    public static bool IsOnlyAFact(Problem problem) => problem is { Code: Code, Severity: Severity.Note };

    /// <summary>Throws a <see cref="GrpcException"/> if a member that answers could not start with users.</summary>
    public static async Task RequireNoneAsync(ClusterSurvey survey, CancellationToken cancellation)
    {
        var health = await survey.ReadAsync(cancellation).ConfigureAwait(false);
        var open = health.Reports.Values.SelectMany(report => report.Problems).Where(IsOnlyAFact)
            .Select(problem => problem.Subject).Order(StringComparer.Ordinal).ToArray();
        if (open.Length > 0)
        {
            throw new GrpcException(
                GrpcStatusCode.FailedPrecondition,
                "sampan: users would not protect the cluster, because these members accept other members without a "
                + $"certificate: {string.Join(", ", open)}. {Remedy}");
        }
    }

    /// <summary>Refuses the start if the settings have users.</summary>
    public override void Listen(ClientPortTls? tls)
    {
        if (HasUsers)
        {
            throw new ServerFailedException($"{Reason} {Remedy}");
        }
    }

    /// <summary>
    /// Declares the job that ends the start if the data has users. Users that arrive later, through a member with
    /// <c>users-dir</c>, stop no member, because all others could stop at once.
    /// </summary>
    public override IEnumerable<StoreJob> DeclareJobs() => [new("check the peer port", CheckAsync)];

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems()
    {
        var name = member.Options.Name;
        yield return HasUsers
            ? new(Code, Severity.Warning, name, $"{Reason} It will not start again with these settings.", Remedy)
            : new(Code, Severity.Note, name, $"Member {name} accepts other members without a certificate.", Remedy);
    }

    private async Task CheckAsync(CancellationToken stopping)
    {
        if (!HasUsers)
        {
            await etcd.CatchUpAsync(stopping).ConfigureAwait(false);
        }

        if (HasUsers)
        {
            member.Host.Events.Fail($"{Reason} {Remedy}");
            return;
        }

        _hasPassed = true;
    }
}
